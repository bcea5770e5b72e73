package gauge

import "encoding/binary"

// Framing knows where the messages in a stream of bytes end.
type Framing interface {
	// Pass takes the next bytes.
	Pass(p []byte)
	// Between reports whether all bytes so far make up whole messages.
	Between() bool
}

// Parser is the [Framing] of a protocol whose parser can tell by itself.
type Parser func() (between bool)

// Pass implements [Framing].
func (Parser) Pass([]byte) {}

// Between implements [Framing].
func (f Parser) Between() bool { return f() }

// TLSRecords returns the framing of TLS (RFC 8446, section 5.1). Each write of a sender ends with a record.
func TLSRecords() Framing { return &records{headerSize: 5} }

// Interleaved returns the framing of RTP within RTSP (RFC 2326, section 10.12). It skips the text between the packets.
func Interleaved() Framing { return &records{headerSize: 4, begins: beginsInterleaved} }

// maxChannel is above the channels of the tracks that are taken from a camera, and below any character of text.
const maxChannel = 31

func beginsInterleaved(header []byte) bool {
	return header[0] == '$' && (len(header) == 1 || header[1] <= maxChannel)
}

// records follows messages whose header ends with the size of the rest, in two bytes.
type records struct {
	headerSize int
	begins     func(header []byte) bool // whether these bytes can begin a header; nil = all can
	header     []byte
	left       int // of the current message
}

func (r *records) Between() bool { return r.left == 0 && len(r.header) == 0 }

func (r *records) Pass(p []byte) {
	for len(p) > 0 {
		if r.left > 0 {
			n := min(r.left, len(p))
			r.left, p = r.left-n, p[n:]
			continue
		}
		r.header, p = append(r.header, p[0]), p[1:]
		switch {
		case r.begins != nil && !r.begins(r.header):
			r.header = r.header[:0]
		case len(r.header) == r.headerSize:
			r.left = int(binary.BigEndian.Uint16(r.header[r.headerSize-2:]))
			r.header = r.header[:0]
		}
	}
}
