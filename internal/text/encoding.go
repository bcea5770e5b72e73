package text

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

var (
	mark     = []byte("\xef\xbb\xbf") // U+FEFF, which some editors write at the beginning
	markLow  = []byte("\xff\xfe")     // in UTF-16
	markHigh = []byte("\xfe\xff")
)

// Decode converts a document to UTF-8 without a byte order mark, and CR line ends to LF. Binary data is returned
// unchanged. The result may share memory with doc.
func Decode(doc []byte) []byte {
	if rest, marked := bytes.CutPrefix(doc, mark); marked && utf8.Valid(rest) {
		doc = rest
	} else if order := orderOf(doc); order != nil {
		doc = fromUTF16(doc, order)
	}
	if bytes.IndexByte(doc, '\n') < 0 && bytes.IndexByte(doc, '\r') >= 0 && utf8.Valid(doc) {
		return bytes.ReplaceAll(doc, []byte("\r"), []byte("\n"))
	}
	return doc
}

// orderOf returns the byte order of a document that looks like UTF-16; nil = it does not. Without a byte order mark, a
// zero next to the first letter shows it: text in UTF-8 contains none.
func orderOf(doc []byte) binary.ByteOrder {
	switch {
	case len(doc) < 2 || len(doc)%2 != 0:
		return nil
	case bytes.HasPrefix(doc, markLow), doc[0] != 0 && doc[1] == 0:
		return binary.LittleEndian
	case bytes.HasPrefix(doc, markHigh), doc[0] == 0 && doc[1] != 0:
		return binary.BigEndian
	}
	return nil
}

// fromUTF16 returns doc unchanged if it contains anything that is not text.
func fromUTF16(doc []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(doc)/2)
	for i := range units {
		units[i] = order.Uint16(doc[2*i:])
	}
	if units[0] == 0xfeff {
		units = units[1:]
	}
	out := make([]byte, 0, len(doc))
	for _, r := range utf16.Decode(units) {
		if r == 0 || r == utf8.RuneError {
			return doc
		}
		out = utf8.AppendRune(out, r)
	}
	return out
}

// Check returns an error with the place of the first byte that is not UTF-8. Legacy encodings cannot be converted,
// because they cannot be told apart.
func Check(doc []byte) error {
	for at := 0; at < len(doc); {
		r, size := utf8.DecodeRune(doc[at:])
		if r == utf8.RuneError && size == 1 {
			line, column := Place(doc, at)
			return &Error{line, column, fmt.Sprintf("byte 0x%02x is no UTF-8: save the file as UTF-8, not as ANSI or Latin-1", doc[at])}
		}
		at += size
	}
	return nil
}

// Place returns the line and column of a byte, from 1. Columns count bytes.
func Place(doc []byte, offset int) (line, column int) {
	before := doc[:max(0, min(offset, len(doc)))]
	return 1 + bytes.Count(before, []byte("\n")), len(before) - bytes.LastIndexByte(before, '\n')
}

// Offset returns the byte offset of a place; the reverse of [Place].
func Offset(doc []byte, line, column int) int {
	start := 0
	for ; line > 1; line-- {
		start += bytes.IndexByte(doc[start:], '\n') + 1
	}
	return min(start+column-1, len(doc))
}

// Error is an error at a place in a document.
type Error struct {
	Line, Column int // from 1; columns count bytes
	Text         string
}

func (e *Error) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Text)
}
