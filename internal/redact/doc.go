// Package redact anonymizes a capture so that it can be shared.
// It implements the redact command.
//
// An allowlist, places.txt, specifies which values are kept in which fields. Everything else is
// replaced by a random pseudonym or omitted. New verifies that the redacted capture produces the
// same findings and the same health as the original.
package redact
