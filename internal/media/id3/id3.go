// Package id3 finds the end of an ID3v2 tag and reads its text frames, by the informal standards ID3v2.3.0 and
// ID3v2.4.0. Whoever needs other frames gets the tag itself, which is passed on unchanged.
package id3

import (
	"bytes"
	"encoding/binary"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// HeaderSize is that of a tag, of its footer, and of a frame.
const HeaderSize = 10

// The flags of a tag (section 3.1).
const unsynchronised, extendedHeader, footer = 0x80, 0x40, 0x10

// Frame is a text frame.
type Frame struct {
	ID          string `json:"id"`
	Description string `json:"description,omitempty"` // of TXXX
	Text        string `json:"text"`                  // several values are joined with "/", as in version 2.3
}

// Size returns the size of the tag that b starts with. ok is false unless b starts with a whole header.
func Size(b []byte) (size int, ok bool) {
	if len(b) < HeaderSize || string(b[:3]) != "ID3" || binary.BigEndian.Uint32(b[6:])&0x80808080 != 0 {
		return 0, false
	}
	size = HeaderSize + int(syncsafe(b[6:]))
	if b[3] >= 4 && b[5]&footer != 0 {
		size += HeaderSize
	}
	return size, true
}

// syncsafe reads four bytes of seven bits (section 6.2).
func syncsafe(b []byte) uint64 {
	return uint64(b[0]&0x7F)<<21 | uint64(b[1]&0x7F)<<14 | uint64(b[2]&0x7F)<<7 | uint64(b[3]&0x7F)
}

// TextFrames returns the text frames of a tag of version 2.3 or 2.4, up to the first frame that is damaged. Compressed
// and encrypted ones are left out.
func TextFrames(tag []byte) (frames []Frame) {
	if size, ok := Size(tag); !ok || size > len(tag) || tag[3] != 3 && tag[3] != 4 {
		return nil
	}
	old, flags, b := tag[3] == 3, tag[5], tag[HeaderSize:][:syncsafe(tag[6:])]
	sizeAt := syncsafe
	if old {
		sizeAt = func(b []byte) uint64 { return uint64(binary.BigEndian.Uint32(b)) }
	}
	if old && flags&unsynchronised != 0 {
		b = resynchronise(b)
	}
	if flags&extendedHeader != 0 && len(b) >= 4 {
		size := sizeAt(b)
		if old { // which does not count the field itself
			size += 4
		}
		b = b[min(size, uint64(len(b))):]
	}
	for len(b) >= HeaderSize && validID(b[:4]) && sizeAt(b[4:]) <= uint64(len(b)-HeaderSize) {
		id, format, content := string(b[:4]), b[9], b[HeaderSize:][:sizeAt(b[4:])]
		b = b[HeaderSize+len(content):]
		if id[0] != 'T' {
			continue
		}
		if old {
			content = plainContent3(format, content)
		} else {
			content = plainContent4(format, flags, content)
		}
		if f, ok := textFrame(id, content); ok {
			frames = append(frames, f)
		}
	}
	return frames
}

func validID(id []byte) bool {
	return !bytes.ContainsFunc(id, func(c rune) bool { return (c < 'A' || c > 'Z') && (c < '0' || c > '9') })
}

// resynchronise undoes the unsynchronisation (section 6.1).
func resynchronise(b []byte) []byte { return bytes.ReplaceAll(b, []byte{0xFF, 0}, []byte{0xFF}) }

// plainContent3 applies the format flags of a frame of version 2.3 (section 3.3.1); nil = it cannot be read.
func plainContent3(format byte, content []byte) []byte {
	const compressed, encrypted, grouped = 0x80, 0x40, 0x20
	switch {
	case format&(compressed|encrypted) != 0:
		return nil
	case format&grouped != 0:
		return skip(content, 1)
	}
	return content
}

// plainContent4 applies the format flags of a frame of version 2.4 (section 4.1.2); nil = it cannot be read.
func plainContent4(format, tagFlags byte, content []byte) []byte {
	const grouped, compressed, encrypted, frameUnsynchronised, hasLength = 0x40, 0x08, 0x04, 0x02, 0x01
	if format&(compressed|encrypted) != 0 {
		return nil
	}
	if format&frameUnsynchronised != 0 || tagFlags&unsynchronised != 0 {
		content = resynchronise(content)
	}
	if format&grouped != 0 {
		content = skip(content, 1)
	}
	if format&hasLength != 0 {
		content = skip(content, 4)
	}
	return content
}

func skip(b []byte, n int) []byte { return b[min(n, len(b)):] }

// encodings are those of text, by the first byte of a frame (section 4).
var encodings = []encoding.Encoding{
	charmap.ISO8859_1,
	unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	unicode.UTF8,
}

func textFrame(id string, content []byte) (f Frame, ok bool) {
	if len(content) == 0 || int(content[0]) >= len(encodings) {
		return Frame{}, false
	}
	decoded, err := encodings[content[0]].NewDecoder().Bytes(content[1:])
	if err != nil {
		return Frame{}, false
	}
	text := strings.ReplaceAll(string(decoded), "\x00\uFEFF", "\x00") // each string has its own byte order mark
	f.ID = id
	if id == "TXXX" {
		f.Description, text, _ = strings.Cut(text, "\x00")
	}
	f.Text = strings.ReplaceAll(strings.TrimRight(text, "\x00"), "\x00", "/")
	return f, true
}
