// Package trunk carries many streams over one connection between two processes on a machine.
//
// A proxy with a connection for each client pays a write, a read and a wake-up of the other process for each frame of each
// viewer. On a [Trunk] the streams that write at the same moment share them. Each [Stream] has its own window, so one that is
// not read holds up no other.
//
// The lock of a stream comes before that of its trunk. The goroutine that reads the connection never waits for a stream's user.
package trunk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// maxQueued bounds the bytes of data frames that the connection has not taken yet. Further writers wait in turn.
	maxQueued = 512 << 10
	// readSize is the most that is read from the connection at once. It exceeds the largest frame.
	readSize = 256 << 10

	// A batch waits gatherTime for the frames of other streams, unless there are only fewStreams, or it or the one before
	// has largeBatch bytes. Without the wait an idle core sends each frame by itself.
	gatherTime = time.Millisecond
	fewStreams = 4
	largeBatch = maxQueued / 2
)

// ErrLost is the error of the streams of a trunk that has failed or was closed.
var ErrLost = errors.New("the connection to the other process is lost")

// Trunk is one end of the connection. One end opens all streams, and the other accepts them.
type Trunk struct {
	conn   net.Conn
	accept func(*Stream)       // nil at the end that opens streams
	room   *semaphore.Weighted // of maxQueued

	mu      sync.Mutex // guards the following
	due     sync.Cond  // signalled when the writer has something to do
	streams map[uint64]*Stream
	lastID  uint64
	batch   []byte // frames for the next write
	held    int64  // how much of room the batch has
	closing bool   // no more frames are taken
}

// New returns a trunk, whose Run the caller must call. accept is given each stream that the peer opens, and must not block.
func New(conn net.Conn, accept func(*Stream)) *Trunk {
	t := &Trunk{conn: conn, accept: accept, room: semaphore.NewWeighted(maxQueued), streams: make(map[uint64]*Stream)}
	t.due.L = &t.mu
	return t
}

// Run moves frames until the connection ends or ctx does. It then closes the connection, and fails the remaining streams.
func (t *Trunk) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { _ = t.conn.Close() })()
	var writer sync.WaitGroup
	writer.Go(t.write)
	err := t.read()
	t.Shutdown()
	_ = t.conn.Close() // it may be closed already
	t.mu.Lock()
	lost := t.streams
	t.streams = nil
	t.mu.Unlock()
	for _, s := range lost {
		s.endedByPeer(ErrLost)
	}
	writer.Wait()
	if errors.Is(err, io.EOF) || ctx.Err() != nil {
		return nil
	}
	return err
}

// Shutdown sends what the streams have written and takes no more. The peer then closes the connection, which ends Run.
func (t *Trunk) Shutdown() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closing = true
	t.due.Signal()
}

// Open returns a new stream, of which the peer learns with its first byte. It fails if the trunk has ended.
func (t *Trunk) Open() (*Stream, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closing {
		return nil, ErrLost
	}
	t.lastID++
	s := newStream(t, t.lastID)
	t.streams[s.id] = s
	return s, nil
}

// send queues a frame, for which the caller has acquired held bytes of room. Frames without data need none: a stream has
// one end, and gives credit only for what the peer has sent.
func (t *Trunk) send(h header, data []byte, held int64) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closing {
		t.room.Release(held)
		return ErrLost
	}
	t.batch = append(h.append(t.batch), data...)
	t.held += held
	t.due.Signal()
	return nil
}

func (t *Trunk) forget(s *Stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.streams, s.id)
}

// write sends batches until the trunk closes.
func (t *Trunk) write() {
	var batch []byte
	for closing := false; !closing; {
		t.mu.Lock()
		for len(t.batch) == 0 && !t.closing {
			t.due.Wait()
		}
		gather := len(t.streams) > fewStreams && max(len(batch), len(t.batch)) < largeBatch
		t.mu.Unlock()
		if gather {
			time.Sleep(gatherTime)
		}

		t.mu.Lock()
		held := t.held
		batch, t.batch, t.held, closing = t.batch, batch[:0], 0, t.closing
		t.mu.Unlock()
		if _, err := t.conn.Write(batch); err != nil {
			_ = t.conn.Close() // read fails, and Run ends the streams
			return
		}
		t.room.Release(held)
	}
	if half, ok := t.conn.(interface{ CloseWrite() error }); !ok || half.CloseWrite() != nil {
		_ = t.conn.Close()
	}
}

// read passes frames to their streams until the connection ends. A stream is woken once for all that a read has brought.
func (t *Trunk) read() error {
	buf, filled := make([]byte, readSize), 0
	var touched []*Stream
	for {
		n, err := t.conn.Read(buf[filled:])
		if err != nil {
			return err
		}
		rest := buf[:filled+n]
		for {
			h, data, size, err := parseFrame(rest)
			if err != nil {
				return err
			} else if size == 0 {
				break
			}
			rest = rest[size:]
			s, err := t.receive(h, data)
			if err != nil {
				return fmt.Errorf("stream %d: %w", h.stream, err)
			}
			if s != nil && !s.touched {
				s.touched, touched = true, append(touched, s)
			}
		}
		filled = copy(buf, rest)
		t.wake(touched)
		clear(touched)
		touched = touched[:0]
	}
}

func (t *Trunk) wake(streams []*Stream) {
	for _, s := range streams {
		s.touched = false
		if s.unaccepted {
			s.unaccepted = false
			t.accept(s)
		} else {
			s.readable.Signal()
		}
	}
}

// receive handles a frame, and returns its stream if that has new data.
func (t *Trunk) receive(h header, data []byte) (*Stream, error) {
	t.mu.Lock()
	s := t.streams[h.stream]
	if h.kind == openFrame {
		if s != nil || t.accept == nil {
			t.mu.Unlock()
			return nil, errors.New("it cannot be opened")
		}
		s = newStream(t, h.stream)
		s.known, s.unaccepted = true, true
		t.streams[s.id] = s
	}
	t.mu.Unlock()
	switch {
	case s == nil: // this end has closed it
	case h.kind == creditFrame:
		s.credited(int(h.value))
	case h.kind == endFrame:
		s.endedByPeer(io.EOF)
	case h.kind == abortFrame:
		s.endedByPeer(ErrAborted)
	default:
		return s, s.received(data)
	}
	return nil, nil
}
