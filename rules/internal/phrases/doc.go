// Package phrases formats lists and counts for the text of findings.
package phrases
