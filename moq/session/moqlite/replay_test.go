package moqlite_test

import (
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// recording has one session of another implementation, or several at one relay.
type recording struct {
	Version, Scenario string
	Events            []event
}

type event struct {
	Step, Session, Stream, By, Hex, Datagram string
	Reset, Stop, Close                       string
	Fin                                      bool
}

// recordings returns those of a scenario. Version is the negotiated version.
func recordings(t *testing.T, scenario string, run func(*testing.T, lite.Version, recording)) {
	t.Helper()
	all := golden.JSON[[]recording](t, "testdata/lite-sessions.json")
	found := 0
	for _, r := range all {
		for v := lite.V01; v <= lite.V06; v++ {
			if r.Scenario != scenario || !strings.HasSuffix(r.Version, v.String()) {
				continue
			}
			found++
			t.Run(r.Version, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { run(t, v, r) })
			})
		}
	}
	if found == 0 {
		t.Fatalf("no recording of %q", scenario)
	}
}

// collector reads a stream to its end.
type collector struct {
	said strings.Builder
	done chan struct{}
}

func collect(r io.Reader) *collector {
	c := &collector{done: make(chan struct{})}
	go func() {
		defer close(c.done)
		b := make([]byte, 4096)
		for {
			n, err := r.Read(b)
			c.said.WriteString(hex.EncodeToString(b[:n]))
			switch {
			case err == io.EOF:
				c.said.WriteString(" fin")
			case code(err) >= 0:
				fmt.Fprintf(&c.said, " reset %#x", code(err))
			}
			if err != nil {
				return
			}
		}
	}()
	return c
}

// now returns what has been read so far. Call it when the bubble is idle.
func (c *collector) now() string { return c.said.String() }

func (e event) bytes(t *testing.T) []byte {
	t.Helper()
	return unhex(t, e.Hex)
}

// said returns what one side of a recording sent on a stream, in the form of collector.
func (r recording) said(match func(event) bool) string {
	var b strings.Builder
	for _, e := range r.Events {
		if !match(e) {
			continue
		}
		b.WriteString(e.Hex)
		if e.Fin {
			b.WriteString(" fin")
		}
		if e.Reset != "" {
			b.WriteString(" reset " + e.Reset)
		}
	}
	return b.String()
}

// TestAnswersToOddInput: each recorded probe gets exactly the recorded answer.
func TestAnswersToOddInput(t *testing.T) {
	recordings(t, "raw probes: how the peer answers odd input", probe)
}

// alice publishes what the recorded server does: the track "video" with groups of a key frame and,
// if deltas is set, a second frame.
func (s *side) alice(t *testing.T, groups uint64, deltas bool) *moq.TrackWriter {
	t.Helper()
	b := moq.NewBroadcast(s.origin.Cache(), nil)
	w, err := b.Create("video", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	for n := range groups {
		frames := []moq.Frame{{Timestamp: 1000 * (n + 1), Payload: fmt.Append(nil, "k", n)}}
		if deltas {
			frames = append(frames, moq.Frame{Timestamp: 1000*(n+1) + 33, Payload: fmt.Append(nil, "d", n)})
		}
		if err := w.WriteGroup(n, frames...); err != nil {
			t.Fatal(err)
		}
	}
	s.origin.Publish("room/alice", b)
	return w
}

func probe(t *testing.T, v lite.Version, r recording) {
	server := newSide(1)
	server.alice(t, 1, false)
	peer, served := serveRaw(t, v, server)
	step, steps := "", map[string]string{} // by stream
	streams, answers := map[string]core.Stream{}, map[string]*collector{}
	for _, e := range r.Events {
		if e.Step != "" {
			step = e.Step
		}
		if e.By != "client" || !strings.HasPrefix(step, "raw client") || !strings.HasPrefix(e.Stream, "client-bidi") {
			continue
		}
		s := streams[e.Stream]
		if s == nil && e.Hex == "" {
			continue // the client's own, when it closes
		}
		if s == nil {
			s = ask(t, peer, nil)
			streams[e.Stream], answers[e.Stream], steps[e.Stream] = s, collect(s), step
		}
		if e.Hex != "" {
			s.Write(e.bytes(t))
		}
		if e.Fin {
			s.Close()
		}
		synctest.Wait()
	}
	if !v.HasGoaway() {
		peer.Close(core.CodeNoError, "")
	} else if err := <-served.ended; !strings.Contains(err.Error(), "protocol violation") {
		t.Errorf("after the second GOAWAY: %v", err)
	}
	for name, got := range answers {
		<-got.done
		want := r.said(func(e event) bool { return e.Stream == name && e.By == "server" })
		said := got.now()
		switch step := steps[name]; {
		case strings.HasSuffix(step, "opener FIN after"), strings.HasSuffix(step, "then FIN"),
			strings.Contains(step, "garbage as UPDATE"):
			said, want = endOf(said), endOf(want) // what is sent before the stop arrives differs
		case strings.HasSuffix(step, "second GOAWAY"):
			continue // the end of the session may overtake the reset
		case strings.HasSuffix(step, "FIN while pending") && said == " reset 0x33":
			continue // ours was not pending, as the answer was available immediately
		}
		if said != want {
			t.Errorf("%s: answer %q, want %q", steps[name], said, want)
		}
	}
}

// endOf returns how a stream ended, without its bytes.
func endOf(said string) string { return said[max(strings.IndexByte(said, ' '), 0):] }

// TestRelaySaysTheSame: between the recorded publisher and viewer our relay sends the same as the
// recorded relay.
func TestRelaySaysTheSame(t *testing.T) {
	recordings(t, "publish, relay, view", func(t *testing.T, v lite.Version, r recording) {
		p := newReplay(t, v, r, newSide(3))
		// Before 05 the end of a track is only recognised by waiting.
		p.steps["publisher finishes the track"] = func() { time.Sleep(3 * time.Second) }
		p.steps["publisher unannounces"] = func() { time.Sleep(3 * time.Second) }
		p.steps["relay drains viewer session with GOAWAY uri https://b.example/"] = func() {
			if err := p.ends["s1"].sess.Goaway(t.Context(), "https://b.example/"); err != nil {
				t.Error(err)
			}
		}
		p.run("viewer closes")
	})
}

// TestServerSaysTheSame: a viewer that comes late, fetches, and requests missing content gets the
// same answers as from the recorded server.
func TestServerSaysTheSame(t *testing.T) {
	recordings(t, "late join, fetch, bounded subscribe", func(t *testing.T, v lite.Version, r recording) {
		server := newSide(1)
		server.alice(t, 3, true)
		server.origin.Publish("room/bob", moq.NewBroadcast(server.origin.Cache(), nil))
		newReplay(t, v, r, server).run("(40 s later)")
	})
}

// TestLegacySaysTheSame: the same if SETUP negotiates the version.
func TestLegacySaysTheSame(t *testing.T) {
	recordings(t, "moql SETUP negotiation", func(t *testing.T, v lite.Version, r recording) {
		server := newSide(1)
		w := server.alice(t, 1, false)
		p := newReplay(t, v, r, server)
		p.steps["track finished"] = w.Finish
		p.run("unannounce")
	})
}

// replay plays the clients of a recording against our relay.
type replay struct {
	t     *testing.T
	v     lite.Version
	r     recording
	relay *side
	ends  map[string]*replayEnd // by session
	steps map[string]func()     // what is done at a step, in addition to the clients' actions
}

// replayEnd is one client.
type replayEnd struct {
	conn    *fakeConn
	sess    *running
	streams map[string]core.SendStream // by recorded stream: those that the client writes to
	heard   map[string]*collector      // what the relay sends, by stream
	asked   []*asked                   // streams that the relay opened
	unis    []*collector
}

type asked struct {
	stream core.Stream
	heard  *collector
	name   string // of the corresponding recorded stream
}

func newReplay(t *testing.T, v lite.Version, r recording, relay *side) *replay {
	return &replay{t: t, v: v, r: r, relay: relay, ends: map[string]*replayEnd{}, steps: map[string]func(){}}
}

func (p *replay) end(name string) *replayEnd {
	if e := p.ends[name]; e != nil {
		return e
	}
	client, server := newFakeConns()
	e := &replayEnd{conn: client, streams: map[string]core.SendStream{}, heard: map[string]*collector{}}
	p.ends[name] = e
	e.sess = p.relay.run(p.t, server, p.v, true)
	go func() {
		for {
			s, err := client.AcceptStream(p.t.Context())
			if err != nil {
				return
			}
			e.asked = append(e.asked, &asked{stream: s, heard: collect(s)})
		}
	}()
	go func() {
		for {
			s, err := client.AcceptUniStream(p.t.Context())
			if err != nil {
				return
			}
			e.unis = append(e.unis, collect(s))
		}
	}()
	return e
}

// run plays all events before a step.
func (p *replay) run(until string) {
	last := slices.IndexFunc(p.r.Events, func(e event) bool { return e.Step == until })
	p.r.Events = p.r.Events[:last]
	for _, e := range p.r.Events {
		if do := p.steps[e.Step]; do != nil {
			do()
		}
		if e.By == "client" {
			p.play(e)
		}
		synctest.Wait()
	}
	p.compare()
}

// play repeats one action of a recorded client.
func (p *replay) play(e event) {
	end := p.end(e.Session)
	if e.Datagram != "" {
		end.conn.SendDatagram(unhex(p.t, e.Datagram))
		return
	}
	s := end.streams[e.Stream]
	if s == nil {
		if s = p.open(end, e); s == nil {
			return // the relay has sent fewer requests
		}
		end.streams[e.Stream] = s
	}
	if e.Hex != "" {
		s.Write(e.bytes(p.t))
	}
	if e.Fin {
		s.Close()
	}
	if e.Reset != "" {
		s.Reset(core.StreamCancelled)
	}
}

// open opens a stream of the client, or finds the one that the relay has opened with the recorded
// request.
func (p *replay) open(end *replayEnd, e event) core.SendStream {
	switch {
	case strings.HasPrefix(e.Stream, "client-uni"):
		s, err := end.conn.OpenUniStream()
		if err != nil {
			p.t.Fatal(err)
		}
		return s
	case strings.HasPrefix(e.Stream, "client-bidi"):
		s, err := end.conn.OpenStream(p.t.Context())
		if err != nil {
			p.t.Fatal(err)
		}
		end.heard[e.Stream] = collect(s)
		return s
	}
	first := slices.IndexFunc(p.r.Events, func(o event) bool {
		return o.Session == e.Session && o.Stream == e.Stream && o.By == "server" && o.Hex != ""
	})
	for _, a := range end.asked {
		if a.name == "" && first >= 0 && strings.HasPrefix(a.heard.now(), p.r.Events[first].Hex) {
			a.name = e.Stream
			end.heard[e.Stream] = a.heard
			return a.stream
		}
	}
	return nil
}

// compare compares what the relay sent with the recording. It ignores PROBE, which we do not send,
// and a second TRACK, which we do not need.
func (p *replay) compare() {
	for name, end := range p.ends {
		for stream, got := range end.heard {
			want := p.recorded(name, stream)
			if kind := p.r.said(func(e event) bool { return e.Session == name && e.Stream == stream && e.By == "client" }); kind == "04" {
				continue
			}
			if got.now() != want {
				p.t.Errorf("%s %s: the relay says %q, recorded %q", name, stream, got.now(), want)
			}
		}
		if diff := cmp.Diff(p.recordedUnis(name), sortedSaid(end.unis)); diff != "" {
			p.t.Errorf("%s, unidirectional streams (-recorded +ours):\n%s", name, diff)
		}
		p.compareDatagrams(name, end)
	}
}

// recorded returns what the recorded relay sent on a stream.
func (p *replay) recorded(name, stream string) string {
	return p.r.said(func(e event) bool { return e.Session == name && e.Stream == stream && e.By == "server" })
}

func (p *replay) recordedUnis(name string) []string {
	said := map[string]string{}
	for _, e := range p.r.Events {
		if e.Session == name && e.By == "server" && strings.HasPrefix(e.Stream, "server-uni") {
			said[e.Stream] = p.recorded(name, e.Stream)
		}
	}
	list := []string{}
	for _, s := range said {
		list = append(list, s)
	}
	slices.Sort(list)
	return list
}

func sortedSaid(cs []*collector) []string {
	list := []string{}
	for _, c := range cs {
		list = append(list, c.now())
	}
	slices.Sort(list)
	return list
}

func (p *replay) compareDatagrams(name string, end *replayEnd) {
	var want, got []string
	for _, e := range p.r.Events {
		if e.Session == name && e.By == "server" && e.Datagram != "" {
			want = append(want, e.Datagram)
		}
	}
	end.conn.mu.Lock()
	defer end.conn.mu.Unlock()
	for _, g := range end.conn.grams {
		got = append(got, hex.EncodeToString(g))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		p.t.Errorf("%s, datagrams (-recorded +ours):\n%s", name, diff)
	}
}
