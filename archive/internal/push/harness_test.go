package push

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/handshake"
	"github.com/bluenviron/gortmplib/pkg/rawmessage"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// Each track has a sample of this length and size, and ten of them in a group.
const sampleTime, sampleSize = 100 * time.Millisecond, 100

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// rig is a broadcast, a pusher and an RTMP server, in a bubble.
type rig struct {
	metered, metering atomic.Int64 // bytes, and connections

	*Pusher
	t            *testing.T
	log          testlog.Log
	broadcast    *moq.Broadcast
	announcement *moq.Announcement
	video, audio *source
	catalog      *moq.TrackWriter
	version      uint64 // of the catalog

	mu       sync.Mutex // guards sessions and their times
	sessions []*session
}

// session is a connection that the server has taken.
type session struct {
	net.Conn
	times    map[byte][]time.Duration // of the samples, by the type of their messages
	commands []any
	silent   int // frames
}

// pipeSocket is a pipe that fails like a socket once it is closed.
type pipeSocket struct{ net.Conn }

func (c pipeSocket) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if errors.Is(err, io.ErrClosedPipe) {
		err = net.ErrClosed
	}
	return n, err
}

// Close lets the reader fail before it returns, as can happen on a busy machine.
func (c pipeSocket) Close() error {
	err := c.Conn.Close()
	for range 100 {
		runtime.Gosched()
	}
	return err
}

// source is a track whose clock a test can set.
type source struct {
	*moq.TrackWriter
	group   *moq.GroupWriter
	samples uint64
	clock   time.Duration
	stopped bool
}

func newRig(t *testing.T) *rig {
	r := newStoppedRig(t)
	go r.Run(t.Context())
	return r
}

func newStoppedRig(t *testing.T) *rig {
	r := &rig{t: t}
	r.Pusher = New(moq.NewOrigin(1, moq.NewCache(64<<20)), nil, r.log.Logger())
	r.Meter = func(string) (func(int), func()) {
		r.metering.Add(1)
		return func(n int) { r.metered.Add(int64(n)) }, func() { r.metering.Add(-1) }
	}
	r.connect = func(context.Context, *url.URL) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go r.serve(theirs)
		return pipeSocket{ours}, nil
	}
	r.Set([]conf.Destination{{Broadcast: "cam.hang", Server: "rtmp://server.invalid/live", Key: "key"}})
	r.publish()
	return r
}

// initSegment has no more than the pusher reads. Its times are milliseconds.
func initSegment(handler string, entry []byte) []byte {
	field := func(v uint32) []byte { return binary.BigEndian.AppendUint32(make([]byte, 12), v) }
	return cmaf.Box("moov", cmaf.Box("trak", cmaf.Box("tkhd", field(1)), cmaf.Box("mdia", cmaf.Box("mdhd", field(1000)),
		cmaf.Box("hdlr", make([]byte, 8), []byte(handler)), cmaf.Box("minf", cmaf.Box("stbl", cmaf.Box("stsd", make([]byte, 8), entry))))))
}

func (r *rig) publish() {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	create := func(name string) *moq.TrackWriter {
		w, err := b.Create(name, moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000})
		check(r.t, err)
		return w
	}
	r.video, r.audio = &source{TrackWriter: create("video"), clock: time.Hour}, &source{TrackWriter: create("audio"), clock: time.Hour}
	r.catalog = create(media.HangCatalog)
	r.list(videoSection(""), audioSection("mp4a.40.2"))
	r.broadcast, r.announcement = b, r.origin.Publish("cam.hang", b)
}

func section(kind, fields string, init []byte) string {
	return fmt.Sprintf(`%q:{"renditions":{%[1]q:{%s,"container":{"kind":"cmaf","init":%q}}}}`, kind, fields, base64.StdEncoding.EncodeToString(init))
}

func videoSection(fields string) string {
	return section("video", `"codec":"avc1.42001e"`+fields, initSegment("vide", cmaf.Box("avc1", make([]byte, 78), cmaf.Box("avcC", []byte{1}))))
}

// audioSection has an entry of AAC at 10,240 Hz, whose frames last sampleTime.
func audioSection(codec string) string {
	esds := []byte{4: 3, 25, 9: 4, 20, 0x40, 24: 5, 5, 0x17, 0x80, 0x14, 0x00, 0x10}
	return section("audio", fmt.Sprintf(`"codec":%q`, codec), initSegment("soun", cmaf.Box("mp4a", make([]byte, 28), cmaf.Box("esds", esds))))
}

// list publishes a catalog.
func (r *rig) list(sections ...string) {
	r.version++
	check(r.t, r.catalog.WriteGroup(r.version, moq.Frame{Payload: []byte("{" + strings.Join(sections, ",") + "}")}))
}

// play publishes in real time.
func (r *rig) play(d time.Duration) {
	for range d / sampleTime {
		for _, s := range []*source{r.video, r.audio} {
			if !s.stopped {
				check(r.t, s.write())
			}
		}
		time.Sleep(sampleTime)
	}
	synctest.Wait()
}

func (s *source) write() (err error) {
	key, at := s.samples%10 == 0, s.clock.Milliseconds()
	if key {
		if s.group, err = s.Group(s.samples / 10); err != nil {
			return err
		}
	}
	sample := cmaf.Sample{DTS: at, PTS: at, Duration: uint32(sampleTime.Milliseconds()), Key: key, Payload: make([]byte, sampleSize)}
	err = s.group.WriteFrame(moq.Frame{Timestamp: s.samples * uint64(sample.Duration), Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{sample})})
	if s.samples, s.clock = s.samples+1, s.clock+sampleTime; err == nil && s.samples%10 == 0 {
		err = s.group.Close()
	}
	return err
}

// serve accepts a stream, and notes its samples.
func (r *rig) serve(socket net.Conn) {
	defer func() { _ = socket.Close() }()
	s := &session{Conn: socket, times: make(map[byte][]time.Duration)}
	r.mu.Lock()
	r.sessions = append(r.sessions, s)
	r.mu.Unlock()
	if _, _, err := handshake.DoServer(socket, false); err != nil {
		return
	}
	counted := bytecounter.NewReader(socket)
	in := rawmessage.NewReader(counted, counted, nil)
	reply := func(values ...any) {
		payload, _ := amf0.Data(values).Marshal()
		_, _ = socket.Write(message{kind: commandMessage, payload: payload}.appendChunks(nil)) // the next read fails, too
	}
	for m, err := in.Read(); err == nil; m, err = in.Read() {
		switch command, _ := amf0.Unmarshal(m.Body); {
		case m.Type == chunkSizeMessage:
			_ = in.SetChunkSize(chunkSize)
		case (m.Type == audioMessage || m.Type == videoMessage) && m.Body[1] == codedFrames:
			r.mu.Lock()
			s.times[m.Type] = append(s.times[m.Type], m.Timestamp)
			if len(m.Body) < sampleSize {
				s.silent++
			}
			r.mu.Unlock()
		case m.Type != commandMessage:
		case command[0] == "connect", command[0] == "createStream":
			reply("_result", command[1], nil, 1.0)
		case command[0] == "FCUnpublish", command[0] == "deleteStream":
			r.mu.Lock()
			s.commands = append(s.commands, command[0], command[3])
			r.mu.Unlock()
		case command[0] == "publish":
			reply("onStatus", 0.0, nil, amf0.Object{{Key: "code", Value: "NetStream.Publish.Start"}})
		}
	}
}

// taken returns the sessions so far.
func (r *rig) taken() []*session {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.sessions
}

// expect checks the status, that it counts the bytes that the server has got, and that no track's time has gone back there.
func (r *rig) expect(sending bool, failures uint64, sessions int) {
	r.t.Helper()
	want := Status{Broadcast: "cam.hang", Sending: sending, Failures: failures}
	for _, s := range r.taken() {
		want.Bytes -= uint64(s.silent) * sampleSize
		for kind, times := range s.times {
			if want.Bytes += uint64(len(times)) * sampleSize; !slices.IsSorted(times) {
				r.t.Errorf("messages of type %d have the times %v", kind, times)
			}
		}
	}
	if got := r.Status()[0]; got != want || len(r.taken()) != sessions {
		r.t.Errorf("%+v and %d sessions, want %+v and %d\n%s", got, len(r.taken()), want, sessions, r.log.String())
	}
}
