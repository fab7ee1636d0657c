//go:build !windows

package commands

import (
	"io"
)

// enableColors reports whether stream is a terminal. Only Windows needs colors to be enabled.
func enableColors(stream io.Writer) bool { return isTerminal(stream) }
