package qmux

import (
	"fmt"
	"sync"

	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// batchWriter is a [Pipe] for which several messages at once cost about as much as one.
type batchWriter interface {
	WriteMessages(messages [][]byte) error
}

// maxBatch is the most messages that are written at once: 64 KiB, the most that Linux sends in one piece.
const maxBatch = 4

// records are the buffers of messages. A connection holds them only while it writes.
var records = sync.Pool{New: func() any { return new([wire.MaxRecord]byte) }}

// writeLoop is the one writer of the pipe.
func (c *Conn) writeLoop() {
	messages := make([][]byte, 0, maxBatch)
	for {
		sent, over, err := c.writeBatch(messages)
		if err != nil {
			c.finish(fmt.Errorf("write: %w", err), nil)
			return
		}
		c.bytesSent.Add(uint64(sent))
		if over {
			return
		}
		if sent == 0 {
			<-c.work
		}
	}
}

// writeBatch writes the next messages, for which it uses the empty list, and returns their size.
func (c *Conn) writeBatch(messages [][]byte) (size int, over bool, err error) {
	defer clear(messages[:maxBatch])
	batching, most := c.batchSize()
	for len(messages) < most && !over {
		record := records.Get().(*[wire.MaxRecord]byte)
		defer records.Put(record)
		var message []byte
		if message, over = c.nextMessage(record[:0]); len(message) == 0 {
			break
		}
		messages, size = append(messages, message), size+len(message)
	}
	if len(messages) == 1 {
		err = c.pipe.WriteMessage(messages[0])
	} else if len(messages) > 1 {
		err = batching.WriteMessages(messages)
	}
	return size, over, err
}

// batchSize returns how many messages the pipe takes at once. On a slow path it is one, so that urgent data can overtake.
func (c *Conn) batchSize() (batchWriter, int) {
	w, ok := c.pipe.(batchWriter)
	if !ok || c.throttle == nil {
		return nil, 1
	}
	return w, min(max(c.throttle.Chunk()/wire.MaxRecord, 1), maxBatch)
}
