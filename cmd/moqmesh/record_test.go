package main

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/demo"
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
		if err := s.parse([]string{"moqt://127.0.0.1:1/a.hang", "--media", "--once"}); err != nil {
			t.Fatal(err)
		}
		l, err := s.conn.link(t.Context(), lite.RoleSubscriber, true, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		close(l.upc)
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
		if err := <-ended; err == nil || exitStatus(err) != exitFailed || !strings.Contains(log.String(), "without NAL units") {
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
