package mediacmd

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// headSize is how much of an input tells what it is: two packets of an MPEG transport stream, and more.
const headSize = 1024

// binaryError refuses input that has no lines.
type binaryError struct{ input, kind string }

func (e *binaryError) Error() string {
	if e.kind == "MP4" || e.kind == "an MPEG transport stream" {
		return fmt.Sprintf("%s is %s, which has no lines: --media publishes its video and audio, and --raw its bytes as they are", e.input, e.kind)
	}
	return fmt.Sprintf(`%s is %s, which has no lines: with --raw its bytes are published as they are, and "moqmesh subscribe --raw" writes them out again`, e.input, e.kind)
}

func refuseBinary(input string, head []byte) error {
	if kind := binaryKind(head); kind != "" {
		return &binaryError{input, kind}
	}
	return nil
}

// formats are binary by what they begin with. at: where that stands.
var formats = []struct {
	at    int
	magic string
	kind  string
}{
	{0, "\x1a\x45\xdf\xa3", "Matroska or WebM"},
	{0, "FLV\x01", "FLV"},
	{0, "OggS\x00", "Ogg"},
	{8, "AVI LIST", "AVI"},
	{8, "WAVEfmt ", "WAV"},
	{0, "fLaC\x00", "FLAC"},
	{0, "ID3\x02", "MP3"},
	{0, "ID3\x03", "MP3"},
	{0, "ID3\x04", "MP3"},
	{0, "\x00\x00\x01\xba", "an MPEG program stream"},
	{0, "\x00\x00\x01", "raw video"},
	{0, "\x00\x00\x00\x01", "raw video"},
	{0, "DKIF\x00\x00", "IVF"},
}

// boxes are the types with which MP4 files and pieces of them begin.
var boxes = []string{"ftyp", "styp", "moov", "moof", "mdat", "sidx", "emsg", "prft", "free", "skip", "wide", "uuid", "pnot"}

// binaryKind names what data is that begins with head; "" = text. Text may be in any encoding: whatever does not
// show that it is something else is text.
func binaryKind(head []byte) string {
	if len(head) >= 8 && head[0] < '\t' { // of a size that no text begins with
		for _, b := range boxes {
			if string(head[4:8]) == b {
				return "MP4"
			}
		}
	}
	if isTransportStream(head) {
		return "an MPEG transport stream"
	}
	for _, f := range formats {
		if len(head) >= f.at && bytes.HasPrefix(head[f.at:], []byte(f.magic)) {
			return f.kind
		}
	}
	if isText(head) {
		return ""
	}
	return "binary"
}

// isTransportStream finds the sync bytes of packets, which in recordings may have a time in front.
func isTransportStream(head []byte) bool {
	const packet, sync = 188, 'G'
	plain := len(head) > packet && head[0] == sync && head[packet] == sync
	timed := len(head) > packet+8 && head[4] == sync && head[packet+8] == sync
	return (plain || timed) && !utf8.Valid(uncut(head))
}

func isText(head []byte) bool {
	if bytes.IndexByte(head, 0) >= 0 {
		return isWide(head, binary.LittleEndian) || isWide(head, binary.BigEndian)
	}
	if utf8.Valid(uncut(head)) {
		return true
	}
	// Older encodings use every byte but the control characters that compressed data is full of.
	odd := 0
	for _, c := range head {
		if c < '\a' || c >= 0x10 && c < 0x1a {
			odd++
		}
	}
	return odd*50 <= len(head)
}

// uncut leaves out a character at the end that may be cut.
func uncut(head []byte) []byte {
	for n := 1; n < utf8.UTFMax && n <= len(head); n++ {
		if c := head[len(head)-n]; utf8.RuneStart(c) {
			if !utf8.FullRune(head[len(head)-n:]) {
				return head[:len(head)-n]
			}
			break
		}
	}
	return head
}

// isWide says whether head is text in UTF-16 or UTF-32, with a byte order mark or without.
func isWide(head []byte, order binary.ByteOrder) bool {
	short, long := len(head) >= 2, len(head) >= 4
	for i := 0; long && i+4 <= len(head); i += 4 {
		long = printable(rune(order.Uint32(head[i:])))
	}
	var high rune
	for i := 0; short && i+2 <= len(head); i += 2 {
		r := rune(order.Uint16(head[i:]))
		switch {
		case high != 0:
			short, high = utf16.DecodeRune(high, r) != utf8.RuneError, 0
		case utf16.IsSurrogate(r) && r < 0xdc00:
			high = r
		default:
			short = printable(r)
		}
	}
	return short || long
}

// printable leaves out control characters but for those of lines and terminals, and what no character is.
func printable(r rune) bool {
	return utf8.ValidRune(r) && r&0xfffe != 0xfffe && (r >= ' ' || r >= '\a' && r <= '\r' || r == 0x1a || r == 0x1b)
}
