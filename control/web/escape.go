package web

import (
	"bytes"
	"strconv"
	"unicode"
	"unicode/utf8"
)

// escapeControls writes out the control and direction characters of a page, except white space. Names are quoted where they
// are shown; this is for those within other texts, such as the reason of an alert or a request in the audit trail.
func escapeControls(page []byte) []byte {
	var out []byte
	for {
		i := bytes.IndexFunc(page, isControl)
		if i < 0 && out == nil {
			return page
		} else if i < 0 {
			return append(out, page...)
		}
		r, size := utf8.DecodeRune(page[i:])
		quoted := strconv.QuoteRuneToASCII(r)
		out, page = append(append(out, page[:i]...), quoted[1:len(quoted)-1]...), page[i+size:]
	}
}

func isControl(r rune) bool {
	return unicode.IsControl(r) && !unicode.IsSpace(r) || r > unicode.MaxLatin1 && unicode.Is(unicode.Bidi_Control, r)
}
