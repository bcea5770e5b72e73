//go:build !windows

package main

import "os"

// takesEscapes reports whether a terminal understands eraseLine.
func takesEscapes(*os.File) bool { return true }
