//go:build !windows

package cli

import "os"

// takesEscapes reports whether a terminal understands eraseLine.
func takesEscapes(*os.File) bool { return true }
