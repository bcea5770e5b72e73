package text

import (
	"strconv"
	"strings"
	"unicode"
)

// Printable returns a name as a terminal may show it: quoted and escaped if it has anything that does not print, such as
// ESC, a line feed, a change of direction or a byte that is no UTF-8.
func Printable(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		return strconv.Quote(name)
	}
	return name
}
