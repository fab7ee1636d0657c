package commands

import (
	"io"
	"os"

	"golang.org/x/sys/windows"
)

// enableColors asks the console of stream to interpret escape sequences, and reports whether it
// does. The classic console prints them as text by default.
func enableColors(stream io.Writer) bool {
	file, ok := stream.(*os.File)
	if !ok {
		return false
	}
	console := windows.Handle(file.Fd())
	var mode uint32
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
