package moqlite_test

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

var cameraTrack = lite07.Track{Broadcast: camera, Name: "v"}

func atTime(at uint64) lite07.Anchor { return lite07.Anchor{Kind: lite07.AtTime, At: at} }

func atFrame(group, frame uint64) lite07.Anchor {
	return lite07.Anchor{Kind: lite07.AtPosition, At: group, Frame: frame}
}

func between(start, end lite07.Anchor) lite07.Range { return lite07.Range{Start: start, End: end} }

func live(age time.Duration) lite07.Range {
	return lite07.Range{Start: lite07.Anchor{Kind: lite07.Live, MaxAge: age}}
}

func encode(b []byte, messages ...lite07.Message) []byte {
	for _, m := range messages {
		b = m.Append(b)
	}
	return b
}

func request07(kind lite.BidiStream, messages ...lite07.Message) []byte {
	return encode(kind.Append(nil, lite.V07), messages...)
}

// peer07 is a client on moq-lite-07 that a test drives message by message.
type peer07 struct {
	*fakeConn
	t       *testing.T
	session *running // the other end

	announcing core.SendStream // nil until it has said something
	next       uint64          // subscribe id

	mu      sync.Mutex
	claims  *inbox
	streams []*arrivedStream
}

// arrivedStream is a group stream as far as it has come.
type arrivedStream struct {
	lite.GroupHeader
	data []byte
	err  error // io.EOF = FIN
}

// inbox collects the messages of a stream.
type inbox struct {
	mu       sync.Mutex
	messages []lite07.Message
	err      error
}

func (in *inbox) fill(r io.Reader, read func(wire.ByteReader) (lite07.Message, error)) {
	for buffered := bufio.NewReader(r); ; {
		m, err := read(buffered)
		in.mu.Lock()
		in.err = err
		if err == nil {
			in.messages = append(in.messages, m)
		}
		in.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// take returns the messages since the last call, and how the stream has ended.
func (in *inbox) take() (messages []lite07.Message, err error) {
	synctest.Wait()
	in.mu.Lock()
	defer in.mu.Unlock()
	messages, in.messages = in.messages, nil
	return messages, in.err
}

func dial07(t *testing.T, s *side) *peer07 {
	t.Helper()
	conn, other := newFakeConns()
	p := &peer07{fakeConn: conn, t: t, session: s.run(t, other, lite.V07, true), claims: new(inbox)}
	say(t, conn, lite.Setup{}.Append(lite.StreamSetup.Append(nil, lite.V07), lite.V07))
	go func() {
		for {
			stream, err := conn.AcceptUniStream(t.Context())
			if err != nil {
				return
			}
			go p.read(bufio.NewReader(stream))
		}
	}()
	synctest.Wait()
	return p
}

func (p *peer07) read(r *bufio.Reader) {
	kind, _ := r.ReadByte() // a stream that is reset at once counts as one of a group, whose header is missing
	if lite.UniStream(kind) == lite07.StreamAnnounce {
		p.claims.fill(r, lite07.ReadAnnounce)
		return
	}
	body, err := lite07.ReadBody(r)
	if err != nil || lite.UniStream(kind) != lite.StreamGroup {
		return
	}
	s := new(arrivedStream)
	s.GroupHeader, err = lite.DecodeGroupHeader(body, lite.V07)
	if err != nil {
		p.t.Error(err)
	}
	p.mu.Lock()
	p.streams = append(p.streams, s)
	p.mu.Unlock()
	for buf := make([]byte, 4096); err == nil; {
		var n int
		n, err = r.Read(buf)
		p.mu.Lock()
		s.data, s.err = append(s.data, buf[:n]...), err
		p.mu.Unlock()
	}
}

// announce writes to the peer's announce stream.
func (p *peer07) announce(messages ...lite07.Message) {
	p.t.Helper()
	var b []byte
	if p.announcing == nil {
		p.announcing, _ = p.OpenUniStream() // the connection has no limit
		b = lite07.StreamAnnounce.Append(nil, lite.V07)
	}
	if _, err := p.announcing.Write(encode(b, messages...)); err != nil {
		p.t.Fatal(err)
	}
	synctest.Wait()
}

// exchange07 is a request with its answers.
type exchange07 struct {
	core.Stream
	inbox
	p *peer07
	m lite07.Subscribe
}

func (p *peer07) ask(kind lite.BidiStream, m lite07.Message, read func(wire.ByteReader) (lite07.Message, error)) *exchange07 {
	x := &exchange07{Stream: ask(p.t, p.fakeConn, request07(kind, m)), p: p}
	go x.fill(x.Stream, read)
	synctest.Wait()
	return x
}

func (p *peer07) subscribe(m lite07.Subscribe) *exchange07 {
	m.ID, m.Track = p.next, cmp.Or(m.Track, cameraTrack)
	p.next++
	x := p.ask(lite.StreamSubscribe, m, lite07.ReadAnswer)
	x.m = m
	return x
}

func (x *exchange07) send(m lite07.Message) {
	if _, err := x.Write(m.Append(nil)); err != nil {
		x.p.t.Fatal(err)
	}
	synctest.Wait()
}

// parsedGroup is the content of a group stream.
type parsedGroup struct {
	lite.GroupHeader
	frames []string // as TIMESTAMP=PAYLOAD
	end    lite.Optional
	err    error
}

// groups returns the streams of a subscription by ascending number.
func (x *exchange07) groups(timed bool) (groups []parsedGroup) {
	synctest.Wait()
	x.p.mu.Lock()
	defer x.p.mu.Unlock()
	for _, s := range x.p.streams {
		if s.Subscribe != x.m.ID || len(s.data) == 0 && errors.Is(s.err, io.EOF) { // its number is skipped
			continue
		}
		g := parsedGroup{GroupHeader: s.GroupHeader, err: s.err}
		for b, at := s.data, s.Sequence; len(b) > 0; {
			h, n, err := lite07.ParseFrameHeader(b, lite07.Layout{Delta: timed && s.FrameStart+uint64(len(g.frames)) > 0})
			if err != nil || n == 0 || g.end.OK {
				x.p.t.Fatalf("group %d has the bytes %x", s.Sequence, s.data)
			}
			switch b, at = b[n:], at+h.Delta; {
			case h.End:
				g.end = lite.Some(at)
			case x.m.HeadersOnly:
				g.frames = append(g.frames, fmt.Sprintf("%d=%dB", at, h.Size))
			default:
				g.frames, b = append(g.frames, fmt.Sprintf("%d=%s", at, b[:h.Size])), b[h.Size:]
			}
		}
		groups = append(groups, g)
	}
	slices.SortStableFunc(groups, func(a, b parsedGroup) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return groups
}

// transcript describes all groups so far, the answers since the last call, and the end of the stream.
func (x *exchange07) transcript(timed bool) string {
	var lines []string
	groups := x.groups(timed)
	for _, g := range groups {
		line := fmt.Sprintf("[%s", strings.Join(g.frames, " "))
		if g.end.OK {
			line += fmt.Sprint(" to ", g.end.V)
		}
		lines = append(lines, line+ending(g.err, "]", " ...", "] reset "))
	}
	messages, err := x.take()
	for _, m := range messages {
		switch m := m.(type) {
		case lite07.SubscribeStart:
			lines = append(lines, fmt.Sprintf("start %d at %s", m.Range, map[bool]string{true: fmt.Sprint(m.Start.V), false: "none"}[m.Start.OK]))
		case lite07.SubscribeEnd:
			lines = append(lines, fmt.Sprint("end ", m.Group))
		case lite07.Unsent:
			if slices.ContainsFunc(groups, func(g parsedGroup) bool { return g.Sequence < m.Start && m.End <= g.end.V }) {
				continue // it can overtake the end of its group
			}
			cause := map[lite07.Cause]string{lite07.Dropped: "drop", lite07.Skipped: "skip", lite07.Old: "old"}[m.Cause]
			lines = append(lines, fmt.Sprintf("%s %d-%d", cause, m.Start, m.End))
		}
	}
	if err != nil {
		lines = append(lines, ending(err, "FIN", "", "reset "))
	}
	return strings.Join(lines, ", ")
}

func ending(err error, fin, open, reset string) string {
	stream, ok := errors.AsType[*core.StreamError](err)
	switch {
	case err == nil:
		return open
	case errors.Is(err, io.EOF):
		return fin
	case ok:
		return reset + stream.Code.String()
	}
	return reset + err.Error()
}

func (x *exchange07) expect(timed bool, want string) {
	x.p.t.Helper()
	if got := x.transcript(timed); got != want {
		x.p.t.Errorf("got  %s\nwant %s", got, want)
	}
}

// answer accepts the other end's next request, which must be of a kind, and returns its body.
func (p *peer07) answer(kind lite.BidiStream) (stream core.Stream, r *bufio.Reader, body []byte) {
	p.t.Helper()
	stream, err := p.AcceptStream(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	r = bufio.NewReader(stream)
	got, _ := r.ReadByte() // the next read fails too
	if body, err = lite07.ReadBody(r); err != nil || lite.BidiStream(got) != kind {
		p.t.Fatalf("got a request of type %d (%v), want %d", got, err, kind)
	}
	return stream, r, body
}

// describe answers the requests for a track that the other end makes for a reader.
func (p *peer07) describe(info lite07.TrackInfo) (answers core.Stream, updates *bufio.Reader, m lite07.Subscribe) {
	p.t.Helper()
	track, _, _ := p.answer(lite.StreamTrack)
	_, err := track.Write(info.Append(nil))
	answers, updates, body := p.answer(lite.StreamSubscribe)
	m, invalid := lite07.DecodeSubscribe(body)
	if err = errors.Join(err, invalid, track.Close()); err != nil {
		p.t.Fatal(err)
	}
	return answers, updates, m
}

// relay07 returns a relay with our extensions.
func relay07(t *testing.T, id uint64) *side {
	s := newSide(id)
	s.conf.Setup.Metrics, s.conf.Setup.Objects, s.conf.Setup.Details = true, true, true
	s.keep(t)
	return s
}

// ways lead from a publisher to the relay that a viewer dials.
var ways = map[string]func(t *testing.T) (publisher, edge *side){
	"at the relay": func(t *testing.T) (publisher, edge *side) {
		edge = relay07(t, 3)
		return edge, edge
	},
	"from 07": func(t *testing.T) (publisher, edge *side) {
		publisher, edge = newSide(1), relay07(t, 3)
		join(t, lite.V07, publisher, edge)
		return publisher, edge
	},
	"from 07 over a link": func(t *testing.T) (publisher, edge *side) { return overLink(t, lite.V07) },
	"from 06 over a link": func(t *testing.T) (publisher, edge *side) { return overLink(t, lite.V06) },
}

func overLink(t *testing.T, v lite.Version) (publisher, edge *side) {
	publisher, first, edge := newSide(1), relay07(t, 3), relay07(t, 4)
	publisher.conf.Setup.Details = true
	join(t, v, publisher, first)
	join(t, lite.V06, edge, first)
	return publisher, edge
}

func eachWay(t *testing.T, f func(t *testing.T, publisher, edge *side)) {
	for name, connect := range ways {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				publisher, edge := connect(t)
				f(t, publisher, edge)
			})
		})
	}
}
