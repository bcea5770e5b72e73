package egress

import "github.com/moqmesh/moqmesh/moq/session/core"

// Holder is a connection that can send on the goroutine that has written the data. That saves waking one of its own.
type Holder interface {
	// Hold announces writes that do not wait, and a call of Flush after them.
	Hold()
	// Flush sends what was written since Hold, as far as the path allows. It does not block.
	Flush()
}

// HolderOf returns conn as a Holder. If it is none, the result does nothing.
func HolderOf(conn core.Conn) Holder {
	if h, ok := conn.(Holder); ok {
		return h
	}
	return noHolder{}
}

type noHolder struct{}

func (noHolder) Hold()  {}
func (noHolder) Flush() {}

// wholeSender is a connection that can send a small unidirectional stream with one call.
type wholeSender interface {
	// TrySendStream queues a stream that consists of head and body, with its FIN. It does not block or keep its arguments. It
	// returns false if that is not possible now; the stream can then be sent with OpenUniStream.
	TrySendStream(head, body []byte, urgency int8) bool
}
