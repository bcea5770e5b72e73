package quic

import (
	"sync"

	"github.com/quic-go/quic-go/internal/protocol"
)

// hold collects what is written to a connection between Hold and Flush.
type hold struct {
	mutex   sync.Mutex
	holders int
	written written
}

// written is what a step has to send. Usually one stream has new data, and the framer has not been told of it.
type written struct {
	lone    streamFrameGetter // nil if no stream or several have new data
	id      protocol.StreamID // of lone
	several bool              // the framer knows them all
}

// tell passes the lone stream on to a framer.
func (w *written) tell(f *framer) {
	if w.lone != nil {
		f.AddActiveStream(w.id, w.lone)
		w.lone = nil
	}
}

// Hold announces writes to c's streams, and a call of Flush after them. In between the caller must not wait for the
// connection. Without a fast path both calls do nothing.
func (c *Conn) Hold() {
	h := &c.fast.hold
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.holders++
}

// Flush ends a hold, and sends on the caller's goroutine what congestion control and pacing allow. It does not block.
func (c *Conn) Flush() {
	if w := c.fast.hold.end(); w.lone != nil || w.several {
		c.stepOrWake(w)
	}
}

func (h *hold) end() (w written) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.holders--
	w, h.written = h.written, written{}
	return w
}

// queueForFlush leaves a stream that has new data to the next Flush, and reports whether one will come.
func (c *Conn) queueForFlush(id protocol.StreamID, s streamFrameGetter) (held bool) {
	if !c.fast.on.Load() {
		return false
	}
	h := &c.fast.hold
	h.mutex.Lock()
	defer h.mutex.Unlock()
	switch w := &h.written; {
	case h.holders == 0:
		return false
	case !w.several && (w.lone == nil || w.id == id):
		w.lone, w.id = s, id
	default:
		w.tell(c.framer)
		c.framer.AddActiveStream(id, s)
		w.several = true
	}
	return true
}

// reorderIdle does what updateStreamPriority does without waking the loop, if the stream is not in the framer's queues. One that
// is needs the loop: the framer skips a stream between the change of its priority and the update.
func (c *Conn) reorderIdle(id protocol.StreamID) (done bool) {
	if !c.fast.on.Load() || c.framer.isActive(id) {
		return false
	}
	c.framer.UpdateStreamPriority(id)
	return true
}

func (f *framer) isActive(id protocol.StreamID) bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	_, active := f.activeStreams[id]
	return active
}
