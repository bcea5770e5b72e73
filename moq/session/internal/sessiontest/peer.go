package sessiontest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Action is something that a fuzzed peer does.
type Action byte

// Actions of a fuzzed peer. Answer writes to a stream that the other end has opened. Send, Close
// and Reset use a stream that an earlier action has used.
const (
	OpenUni Action = iota
	OpenBidi
	Send
	Close
	Reset
	Answer
	Datagram
	Wait
	actions
)

// MaxScript is the maximum length of a script in bytes.
const MaxScript = 16 << 10

// AppendAction appends an action to a script: a byte each for the action, its stream, and the
// length of the data, which follows.
func AppendAction(script []byte, a Action, stream int, data []byte) []byte {
	return append(append(script, byte(a), byte(stream), byte(len(data))), data...)
}

// Peer plays a script.
type Peer struct {
	Conn core.Conn
	// Answer returns a stream that the other end has opened; nil: there is none.
	Answer func() core.SendStream

	streams []core.SendStream // that it can write to
}

// Play plays a script against a session that serves o and the track w. It checks that the session
// ends completely, and that memory is limited by what was received.
func (p *Peer) Play(t *testing.T, script []byte, o *moq.Origin, w *moq.TrackWriter, ended <-chan error) {
	t.Helper()
	for len(script) >= 3 && p.Conn.Context().Err() == nil {
		action, which, n := Action(script[0])%actions, int(script[1]), min(int(script[2]), len(script)-3)
		p.do(t, action, which, script[3:3+n])
		script = script[3+n:]
		synctest.Wait()
	}
	// Subscribe to what the peer has announced, so that it gets requests.
	for _, path := range o.Paths("", moq.Reader{Hidden: true}) {
		if b, suffix, err := o.Find(path, moq.Reader{}); err == nil {
			if s, err := b.Subscribe(moq.TrackKey{Suffix: suffix, Name: "v"}, moq.SubscribeOptions{MaxAge: time.Second}, nil); err == nil {
				defer s.Close()
			}
		}
	}
	w.WriteGroup(9, moq.Frame{Payload: []byte("y")})
	time.Sleep(time.Minute)
	if used := o.Cache().Stats().Used; used > 1<<20 {
		t.Errorf("%d bytes are held for a script of at most %d", used, MaxScript)
	}
	p.Conn.Close(core.CodeNoError, "")
	<-ended
}

func (p *Peer) do(t *testing.T, action Action, which int, data []byte) {
	switch action {
	case OpenUni:
		if s, err := p.Conn.OpenUniStream(); err == nil {
			p.begin(s, data)
		}
	case OpenBidi:
		if s, err := p.Conn.OpenStream(t.Context()); err == nil {
			p.begin(s, data)
		}
	case Answer:
		if s := p.Answer(); s != nil {
			p.begin(s, data)
		}
	case Datagram:
		p.Conn.SendDatagram(data)
	case Wait:
		time.Sleep(time.Duration(which) * 100 * time.Millisecond)
	default:
		if len(p.streams) > 0 {
			act(p.streams[which%len(p.streams)], action, data)
		}
	}
}

func (p *Peer) begin(s core.SendStream, data []byte) {
	s.TryWrite(data)
	p.streams = append(p.streams, s)
}

func act(s core.SendStream, action Action, data []byte) {
	if action == Reset {
		s.Reset(core.StreamCancelled)
		return
	}
	s.TryWrite(data)
	if action == Close {
		s.Close()
	}
}
