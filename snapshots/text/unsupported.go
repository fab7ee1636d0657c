package text

import (
	"errors"
	"fmt"
)

// Unsupportedf returns an error for input that may well be intact, but uses a format that
// restate-lint does not know or exceeds one of its limits. The error matches errors.ErrUnsupported,
// and its text is that of fmt.Sprintf.
func Unsupportedf(format string, arguments ...any) error {
	return &unsupportedError{fmt.Sprintf(format, arguments...)}
}

type unsupportedError struct{ reason string }

func (e *unsupportedError) Error() string { return e.reason }

func (e *unsupportedError) Unwrap() error { return errors.ErrUnsupported }
