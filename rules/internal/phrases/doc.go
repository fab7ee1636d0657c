// Package phrases words the lists and counts in findings.
package phrases
