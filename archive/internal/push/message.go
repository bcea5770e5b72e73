package push

import "encoding/binary"

// The types of RTMP messages.
const (
	chunkSizeMessage   = 1
	abortMessage       = 2
	ackMessage         = 3
	userControlMessage = 4
	windowMessage      = 5
	audioMessage       = 8
	videoMessage       = 9
	dataMessage        = 18
	commandMessage     = 20
)

const (
	// chunkSize is that of OBS, which every server takes.
	chunkSize = 4096
	// max24 is the most that a field of 24 bits holds. As a timestamp it says that the real one follows the header.
	max24 = 1<<24 - 1
)

// message is a message of RTMP. Its body is the header and the payload.
type message struct {
	kind    byte
	stream  uint32
	time    uint32 // in milliseconds; it wraps around
	header  []byte
	payload []byte
}

// appendChunks encodes a message with a full header, which depends on no message before it (RTMP, section 5.3.1).
func (m message) appendChunks(b []byte) []byte {
	chunkStream := byte(4)
	if m.kind < audioMessage { // control messages have their own
		chunkStream = 2
	} else if m.kind == commandMessage {
		chunkStream = 3
	}
	var extended []byte
	if m.time >= max24 {
		extended = binary.BigEndian.AppendUint32(nil, m.time)
	}
	b = binary.BigEndian.AppendUint32(b, uint32(chunkStream)<<24|min(m.time, max24))
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.header)+len(m.payload))<<8|uint32(m.kind))
	b = append(append(binary.LittleEndian.AppendUint32(b, m.stream), extended...), m.header...)
	for rest, room := m.payload, chunkSize-len(m.header); ; room = chunkSize {
		n := min(room, len(rest))
		if b, rest = append(b, rest[:n]...), rest[n:]; len(rest) == 0 {
			return b
		}
		b = append(append(b, 0xc0|chunkStream), extended...)
	}
}
