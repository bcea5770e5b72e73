package ietf_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// recording has what two ends of another implementation sent to each other.
type recording struct {
	Version  moqt.Version
	Scenario string
	Events   []struct {
		Stream, Event, Hex string // a stream is named by its opener; "C bidi#0 >" is what the opener sends on it
	}
}

func recorded(t *testing.T, v moqt.Version, scenario string) recording {
	t.Helper()
	all := golden.JSON[[]recording](t, "testdata/sessions.json")
	i := slices.IndexFunc(all, func(r recording) bool { return r.Version == v && r.Scenario == scenario })
	if i < 0 {
		t.Fatalf("no recording of %s on %s", scenario, v)
	}
	return all[i]
}

// puppet plays the client of a recording against one of our servers.
type puppet struct {
	t       *testing.T
	conn    core.Conn
	streams map[string]core.SendStream
	heard   map[string]*heard // by the name of the stream
	unis    []*heard
}

// passes orders what a test has read of a puppet before the streams that a relay's timer opens later: pass adds to it,
// and the puppet loads it before it notes a stream. synctest.Wait orders only the other direction.
var passes atomic.Int64

// heard is what the server sends on one stream.
type heard struct {
	said transcript
	over atomic.Bool // it has ended, normally or not
	fin  atomic.Bool // it has ended normally
}

// transcript can be read while it is written.
type transcript struct {
	mu  sync.Mutex // guards everything
	all bytes.Buffer
}

func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.Write(p)
}

func (t *transcript) Read(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.Read(p)
}

func (t *transcript) ReadByte() (byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.all.ReadByte()
}

// Bytes returns the unread bytes.
func (t *transcript) Bytes() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return bytes.Clone(t.all.Bytes())
}

func listen(r io.Reader) *heard {
	h := new(heard)
	go func() {
		_, err := io.Copy(&h.said, r)
		h.fin.Store(err == nil)
		h.over.Store(true)
	}()
	return h
}

func newPuppet(t *testing.T, conn core.Conn) *puppet {
	t.Helper()
	if err := peering.Ready(t.Context(), conn); err != nil {
		t.Fatal(err)
	}
	p := &puppet{t: t, conn: conn, streams: make(map[string]core.SendStream), heard: make(map[string]*heard)}
	go func() {
		for {
			s, err := conn.AcceptUniStream(t.Context())
			if err != nil {
				return
			}
			passes.Load()
			p.unis = append(p.unis, listen(s))
		}
	}()
	go func() {
		for n := 0; ; n++ {
			s, err := conn.AcceptStream(t.Context())
			if err != nil {
				return
			}
			passes.Load()
			p.streams[fmt.Sprintf("S bidi#%d <", n)] = s
			p.heard[fmt.Sprintf("S bidi#%d >", n)] = listen(s)
		}
	}()
	return p
}

// say sends what the recorded client sent on a stream, and opens it if necessary.
func (p *puppet) say(stream, said string) {
	p.t.Helper()
	b, err := hex.DecodeString(said)
	if err != nil {
		p.t.Fatal(err)
	}
	if p.streams[stream] == nil {
		if strings.Contains(stream, "uni") {
			p.streams[stream], err = p.conn.OpenUniStream()
		} else {
			var s core.Stream
			s, err = p.conn.OpenStream(p.t.Context())
			p.streams[stream], p.heard[strings.Replace(stream, ">", "<", 1)] = s, listen(s)
		}
		if err != nil {
			p.t.Fatal(err)
		}
	}
	if _, err := p.streams[stream].Write(b); err != nil {
		p.t.Fatalf("%s: %v", stream, err)
	}
	synctest.Wait()
}

// ours reports whether the recorded client sends on a stream.
func ours(stream string) bool {
	return strings.HasPrefix(stream, "C") != strings.HasSuffix(stream, "<")
}

// Our server sends a recorded client exactly what the recorded server sent, except for the
// implementation's name.
func TestServerSaysTheSame(t *testing.T) {
	for _, scenario := range []string{"live", "join-existing"} {
		t.Run(scenario, func(t *testing.T) {
			eachDraft(t, func(t *testing.T, v moqt.Version) { sameServer(t, v, recorded(t, v, scenario)) })
		})
	}
}

func sameServer(t *testing.T, v moqt.Version, r recording) {
	server := newSide(t, 1)
	server.access.NoPublish = true // the recorded client receives no requests
	b := moq.NewBroadcast(server.origin.Cache(), nil)
	w, err := b.Create("video", moq.TrackInfo{Priority: 127, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	server.origin.Publish("live/cam", b)
	frame := func(at uint64, payload string) moq.Frame { return moq.Frame{Timestamp: at, Payload: []byte(payload)} }
	first := uint64(0)
	var open *moq.GroupWriter
	if r.Scenario == "join-existing" {
		first = 1
		open, _ = w.Group(0)
		open.WriteFrame(frame(10, "key"))
		open.WriteFrame(frame(20, "dlt"))
	}
	client, conn := pipe(t)
	server.run(t, conn, v.ALPN(), true)
	p := newPuppet(t, client)
	for _, e := range r.Events {
		if ours(e.Stream) && e.Event == "data" {
			p.say(e.Stream, e.Hex)
		}
	}
	if open != nil {
		open.WriteFrame(frame(30, "tail"))
		open.Close()
		synctest.Wait()
	}
	w.WriteGroup(first, frame(40, "hello"), frame(50, ""))
	synctest.Wait()
	w.Finish()
	synctest.Wait()
	p.compare(r, v)
}

// compare compares what the server sent with the recording, stream by stream.
func (p *puppet) compare(r recording, v moqt.Version) {
	p.t.Helper()
	want := make(map[string]string)
	for _, e := range r.Events {
		want[e.Stream] += e.Hex
	}
	var unis, theirs []string
	for _, h := range p.unis {
		unis = append(unis, afterSetup(p.t, v, hex.EncodeToString(h.said.Bytes())))
	}
	for stream, said := range want {
		switch {
		case strings.HasPrefix(stream, "S uni"):
			theirs = append(theirs, published(afterSetup(p.t, v, said)))
		case strings.HasPrefix(stream, "C bidi") && strings.HasSuffix(stream, "<"):
			got := afterSetup(p.t, v, hex.EncodeToString(p.heard[stream].said.Bytes()))
			if want := afterSetup(p.t, v, said); got != want {
				p.t.Errorf("%s: said\n%s, want\n%s", stream, got, want)
			}
		}
	}
	slices.Sort(unis)
	slices.Sort(theirs)
	if !slices.Equal(unis, theirs) {
		p.t.Errorf("content:\n%s, want\n%s", strings.Join(unis, "\n"), strings.Join(theirs, "\n"))
	}
}

// afterSetup removes the SETUP with which a stream can begin.
func afterSetup(t *testing.T, v moqt.Version, said string) string {
	t.Helper()
	for _, head := range []string{"af00", "21"} {
		if rest, ok := strings.CutPrefix(said, head); ok && (head == "af00" || v.HasControlStream()) {
			size, err := hex.DecodeString(rest[:4])
			if err != nil {
				t.Fatal(err)
			}
			return rest[4+2*(int(size[0])<<8+int(size[1])):]
		}
	}
	return said
}

// published returns a recorded stream with the publisher's priority in fetched objects, where the
// other implementation always has 0.
func published(said string) string {
	return strings.NewReplacer("3c000000", "3c000080", "0000000002100a", "0000008002100a", "00000100021014", "00000180021014").Replace(said)
}

// Our server accepts what a recorded client published.
func TestServerTakesTheSame(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		r := recorded(t, v, "live-client-publishes")
		server := newSide(t, 2)
		client, conn := pipe(t)
		server.run(t, conn, v.ALPN(), true)
		p := newPuppet(t, client)
		var sub *moq.Subscription
		for _, e := range r.Events {
			if b, _, err := server.origin.Find("live/cam", moq.Reader{}); err == nil && sub == nil {
				if sub, err = b.Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: moq.Unlimited}, nil); err != nil {
					t.Fatal(err)
				}
				defer sub.Close()
				synctest.Wait()
			}
			if ours(e.Stream) && e.Event == "data" {
				p.say(e.Stream, e.Hex)
			} else if ours(e.Stream) && e.Event == "fin" && p.streams[e.Stream] != nil {
				p.streams[e.Stream].Close()
			}
		}
		time.Sleep(time.Second)
		if sub == nil {
			t.Fatal("nothing is announced")
		}
		if got, want := groups(t, sub), []string{"hello"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if end, _, complete, err := sub.End(); end != 1 || !complete || err != nil {
			t.Errorf("the track ends at %d (complete %t, %v), want 1", end, complete, err)
		}
	})
}
