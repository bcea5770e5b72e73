package text

import "strings"

// Whole removes from a written number what spreadsheets and templates add to a whole one: spaces around it, and a decimal
// point with nothing but zeros after it.
func Whole(written string) string {
	written = Trim(written)
	if whole, zeros, point := strings.Cut(written, "."); point && strings.Trim(zeros, "0") == "" {
		return whole
	}
	return written
}
