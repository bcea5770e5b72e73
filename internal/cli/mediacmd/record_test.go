package mediacmd

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go/quicvarint"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// emptyPictures publishes the first picture track of a film, with one frame that holds no NAL unit.
type emptyPictures struct {
	*film
}

func (e emptyPictures) Tracks(all []*media.Track) error {
	if err := e.film.Tracks(all[:1]); err != nil {
		return err
	}
	if err := e.send(time.Now(), all[0], media.Sample{Key: true, Payload: []byte{0}}); err != nil {
		return err
	}
	return io.EOF
}

// TestRecordNothingUsable: a recording of a broadcast whose frames are all damaged fails, and says why.
func TestRecordNothingUsable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubscribe()
		if err := s.Parse([]string{"moqt://127.0.0.1:1/a.hang", "--media", "--once"}); err != nil {
			t.Fatal(err)
		}
		l, err := s.conn.link(t.Context(), lite.RoleSubscriber, true, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		var log strings.Builder
		s.warnings.log = slog.New(slog.NewTextHandler(&log, nil))
		b := moq.NewBroadcast(l.cfg.Origin.Cache(), nil)
		f := &film{ctx: t.Context(), b: b, announce: func() { l.cfg.Origin.Publish(s.name, b) }, meter: new(meter)}
		_ = media.Read(demo.Film(), emptyPictures{f}) // ends with the sink's EOF
		ended := make(chan error)
		go func() { ended <- s.follow(t.Context(), l, &printer{w: io.Discard, meter: new(meter)}) }()
		synctest.Wait()
		if err := f.close(); err != nil {
			t.Fatal(err)
		}
		if err := <-ended; err == nil || cli.ExitStatus(err) != cli.ExitFailed || !strings.Contains(log.String(), "without NAL units") {
			t.Errorf("%v with the log %q, want status 1 and the reason", err, log.String())
		}
	})
}

// TestRecordKeepsNewestCatalog: a catalog that another has overtaken is not read.
func TestRecordKeepsNewestCatalog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		track, err := b.Create(media.HangCatalog, moq.TrackInfo{Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- newSubscribe().record(t.Context(), b, "", io.Discard, new(meter)) }()
		for _, c := range []struct {
			group uint64
			text  string
		}{{0, "{}"}, {2, "{}"}, {1, "overtaken"}} {
			if err := track.WriteGroup(c.group, moq.Frame{Payload: []byte(c.text)}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
		}
		track.Finish()
		if err := <-ended; !errors.Is(err, moq.ErrNotFound) {
			t.Errorf("%v, want the end of a broadcast without tracks", err)
		}
	})
}

func TestRecordWarnsOfTracksThatItLeavesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		const doc = `{"audio":{"renditions":{"a":{"codec":"opus","numberOfChannels":1},"b":{"codec":"ac-3"}}},"text":{"renditions":{"captions":{}}}}`
		track, err := b.Create(media.HangCatalog, moq.DefaultTrackInfo)
		if err != nil || track.WriteGroup(0, moq.Frame{Payload: []byte(doc)}) != nil {
			t.Fatal("no catalog", err)
		}
		time.AfterFunc(time.Second, func() { track.Finish() })
		var log strings.Builder
		s, inits := newSubscribe(), make(chan map[string][]byte, 1)
		s.warnings.log = slog.New(slog.NewTextHandler(&log, nil))
		err = s.followCatalogs(t.Context(), feed.Source{Broadcast: b}, inits)
		if err != nil || len(<-inits) != 1 || !strings.Contains(log.String(), "ac-3") || !strings.Contains(log.String(), "captions") {
			t.Errorf("%v with the log %q", err, log.String())
		}
	})
}

// A catalog can overtake the last frames of a track that it drops.
func TestRecordDrainsReplacedTrack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		s := newSubscribe()
		must(s.Parse([]string{"moqt://127.0.0.1:1/a.hang", "--media", "--once"}))
		l, err := s.conn.link(t.Context(), lite.RoleSubscriber, true, io.Discard)
		must(err)
		b, tracks := moq.NewBroadcast(l.cfg.Origin.Cache(), nil), make(map[string]*moq.TrackWriter)
		for _, name := range []string{media.HangCatalog, "old", "new"} {
			tracks[name], err = b.Create(name, moq.DefaultTrackInfo)
			must(err)
		}
		l.cfg.Origin.Publish(s.name, b)
		var file strings.Builder
		ended := make(chan error)
		go func() { ended <- s.follow(t.Context(), l, &printer{w: &file, meter: new(meter)}) }()
		for i, name := range []string{"old", "new"} {
			doc := `{"audio":{"renditions":{"` + name + `":{"codec":"opus","numberOfChannels":1}}}}`
			must(tracks[media.HangCatalog].WriteGroup(uint64(i), moq.Frame{Payload: []byte(doc)}))
			time.Sleep(time.Second)
		}
		must(tracks["old"].WriteGroup(0, moq.Frame{Payload: []byte("\x00\xf8last frame")}))
		for _, track := range tracks {
			track.Finish()
		}
		if must(<-ended); !strings.Contains(file.String(), "last frame") {
			t.Error("the last frame is missing")
		}
	})
}

// slowFile takes 10 ms for each write.
type slowFile struct{ strings.Builder }

func (f *slowFile) Write(p []byte) (int, error) {
	time.Sleep(10 * time.Millisecond)
	return f.Builder.Write(p)
}

// A track continues at the last group that was read, so frames of earlier groups do not come again.
func TestRecordKeepsWaitingFramesAtANewCatalog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		s := newSubscribe()
		must(s.Parse([]string{"moqt://127.0.0.1:1/a.hang", "--media", "--once"}))
		l, err := s.conn.link(t.Context(), lite.RoleSubscriber, true, io.Discard)
		must(err)
		s.warnings.log = slog.New(slog.DiscardHandler)
		b, tracks := moq.NewBroadcast(l.cfg.Origin.Cache(), nil), make(map[string]*moq.TrackWriter)
		for _, name := range []string{media.HangCatalog, "a", "b"} {
			tracks[name], err = b.Create(name, moq.TrackInfo{MaxAge: time.Minute, Timescale: 1_000_000})
			must(err)
		}
		l.cfg.Origin.Publish(s.name, b)
		var file slowFile
		ended := make(chan error)
		go func() { ended <- s.follow(t.Context(), l, &printer{w: &file, meter: new(meter)}) }()
		list := func(group uint64, renditions string) {
			must(tracks[media.HangCatalog].WriteGroup(group, moq.Frame{Payload: []byte(`{"audio":{"renditions":{` + renditions + `}}}`)}))
			time.Sleep(100 * time.Millisecond)
		}
		const opus, frames = `{"codec":"opus","numberOfChannels":1}`, 100
		list(0, `"a":`+opus)
		for i := range uint64(frames) {
			payload := fmt.Appendf(quicvarint.Append(nil, i*20_000), "\xf8frame %d.", i)
			must(tracks["a"].WriteGroup(i, moq.Frame{Timestamp: i * 20_000, Payload: payload}))
			synctest.Wait()
		}
		list(1, `"a":`+opus+`,"b":`+opus)
		time.Sleep(2 * time.Second)
		for _, track := range tracks {
			track.Finish()
		}
		must(<-ended)
		for i := range frames {
			if n := strings.Count(file.String(), fmt.Sprintf("frame %d.", i)); n != 1 {
				t.Fatalf("frame %d was written %d times", i, n)
			}
		}
	})
}
