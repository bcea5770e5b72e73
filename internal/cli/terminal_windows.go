package cli

import (
	"os"

	"golang.org/x/sys/windows"
)

// takesEscapes makes a console understand eraseLine. Until a program asks for it, it prints escape sequences as
// text; those before Windows 10 always do.
func takesEscapes(f *os.File) bool {
	var mode uint32
	console := windows.Handle(f.Fd())
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
