package ingest

import (
	"sync"

	srt "github.com/datarhei/gosrt"
)

// srtLogger tells of control packets. The library's only hook for them is its logger, which it calls in the one goroutine that
// handles the packets of a connection.
type srtLogger struct {
	srt.Logger          // without topics
	handlers   sync.Map // srtHandlers, by socket id
}

type srtHandlers struct {
	drain  func() // before a shutdown takes effect
	ackack func() // after the sender has confirmed an acknowledgement
}

// srtEvents serves all connections: their ids are random numbers of 32 bits.
var srtEvents = &srtLogger{Logger: srt.NewLogger(nil)}

// watch calls h until stop is called.
func (l *srtLogger) watch(conn srt.Conn, h srtHandlers) (stop func()) {
	l.handlers.Store(conn.SocketId(), h)
	return func() { l.handlers.Delete(conn.SocketId()) }
}

func (l *srtLogger) Print(topic string, socket uint32, _ int, _ func() string) {
	const shutdown, ackack = "control:recv:shutdown:dump", "control:recv:ACKACK:dump"
	if topic != shutdown && topic != ackack {
		return
	}
	switch h, ok := l.handlers.Load(socket); {
	case !ok:
	case topic == shutdown:
		h.(srtHandlers).drain()
	default:
		h.(srtHandlers).ackack()
	}
}
