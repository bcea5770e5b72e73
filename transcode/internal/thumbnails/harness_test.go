package thumbnails

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// clip is the one track of a file.
type clip struct {
	track   *media.Track
	samples []media.Sample
}

func (c *clip) Tracks(all []*media.Track) error { c.track = all[0]; return nil }

func (c *clip) Sample(_ *media.Track, s media.Sample) error {
	s.Payload = bytes.Clone(s.Payload)
	c.samples = append(c.samples, s)
	return nil
}

// encodeClip returns what ffmpeg makes of a filter graph, with further options.
func encodeClip(t *testing.T, graph, options string) *clip {
	t.Helper()
	args := strings.Fields("-v error -f lavfi -i " + graph + " " + options + " -f mp4 -movflags empty_moov+frag_keyframe -")
	cmd := exec.Command(testtool.Find(t, "ffmpeg", "apt install ffmpeg"), args...)
	cmd.Stderr = t.Output()
	file, err := cmd.Output()
	must(t, err)
	c := new(clip)
	must(t, media.Read(bytes.NewReader(file), c))
	return c
}

// studio is a publisher of thumbnails in one origin with sources and readers.
type studio struct {
	*Publisher
	t *testing.T
}

func newStudio(t *testing.T, render func(context.Context, KeyFrame) ([]byte, error), change func(*Config)) studio {
	cfg := Config{
		Origin: moq.NewOrigin(1, moq.NewCache(0)), Render: render, Size: 64, Interval: 5 * time.Second, Decoders: 1, Queue: 4, Cost: 1,
		Select: func(string) bool { return true }, Shortages: new(quota.Shortages), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	if change != nil {
		change(&cfg)
	}
	s := studio{New(cfg), t}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { session.Keep(t.Context(), cfg.Origin) })
	running.Go(func() { s.Run(t.Context()) })
	return s
}

// camera is a source.
type camera struct {
	*media.Writer
	t     *testing.T
	track *media.Track
	end   func()
}

// publish announces a broadcast with a track and some samples.
func (s studio) publish(name string, track *media.Track, samples ...media.Sample) camera {
	b := moq.NewBroadcast(s.cfg.Origin.Cache(), nil)
	w, err := media.NewWriter(b)
	must(s.t, err)
	must(s.t, w.Tracks(time.Now(), []*media.Track{track}))
	c := camera{w, s.t, track, s.cfg.Origin.Publish(name, b).Withdraw}
	c.send(samples...)
	return c
}

func (c camera) send(samples ...media.Sample) {
	for _, sample := range samples {
		must(c.t, c.Sample(time.Now(), c.track, sample))
	}
}

// ask waits for the offer for a broadcast, and reads one answer.
func (s studio) ask(name string) (header thumbnail.Header, jpeg []byte) {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	watcher := s.cfg.Origin.Watch(thumbnail.Path(name), moq.Reader{Hidden: true})
	defer watcher.Close()
	offered, err := watcher.Wait(ctx)
	if err == nil {
		err = feed.Source{Broadcast: offered.Broadcast}.Follow(ctx, thumbnail.Track, func(_ uint64, index int, frame []byte) error {
			if index > 0 {
				jpeg = frame
			} else if err := json.Unmarshal(frame, &header); err != nil || header.Refusal == "" {
				return err
			}
			return feed.Done
		})
	}
	if !errors.Is(err, feed.Done) {
		s.t.Errorf("no answer for %s: %v", name, err)
	}
	return header, jpeg
}
