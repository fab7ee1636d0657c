// Package escape makes untrusted text safe to print, as plain text or as JSON.
package escape
