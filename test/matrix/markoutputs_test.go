//go:build e2e

package matrix

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// checkLiveMarks reads the video and the timelines with the Go library, since a recording has other timestamps. Of a
// transcoded broadcast it reads the worker's video, and the events of the source.
func (b *broadcast) checkLiveMarks(t *testing.T) {
	path := b.name
	if b.transcoded {
		path = transcoded.Path(b.name)
	}
	origin, leave := testrelay.Connect(t, b.site.relay, lite.RoleSubscriber, transcoded.Path(b.name))
	defer leave()
	ctx, stop := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer stop()
	var mu sync.Mutex // guards objects
	objects := make(map[string][][]byte)
	for track := range timelines {
		reading.Go(func() {
			eachPublisher(ctx, origin, b.name, func(f *client.Follower) {
				for frame := range framesOf(ctx, f, track, moq.Start{}) {
					mu.Lock()
					objects[track] = append(objects[track], frame)
					mu.Unlock()
				}
			})
		})
	}
	var videos [][][]byte // each begins with its init segment
	reading.Go(func() {
		eachPublisher(ctx, origin, path, func(f *client.Follower) {
			if r, ok := firstVideo(ctx, f); ok {
				// Like any viewer, it joins a standby at the newest group. Earlier ones would also go to the other
				// readers that subscribe at that moment.
				frames := framesOf(ctx, f, r.Name, moq.Start{NoEarlier: len(videos) > 0})
				videos = append(videos, slices.AppendSeq([][]byte{r.Init}, frames))
			}
		})
	})
	b.awaitRecording(t)
	stop()
	reading.Wait()

	var marks []mark
	for track := range timelines {
		marks = append(marks, marksIn(t, track, objects[track])...)
	}
	var all []playback
	for _, video := range videos {
		if len(video) > 1 {
			file := filepath.Join(t.TempDir(), "video.mp4")
			must(t, os.WriteFile(file, slices.Concat(video...), 0o600))
			p := decode(t, byTimestamps, file)
			p.marks = marks
			all = append(all, p)
		}
	}
	expectMarks(t, all)
}

// eachPublisher calls read whenever a broadcast has a path, until ctx ends. What it reads ends when the publisher is
// replaced.
func eachPublisher(ctx context.Context, origin *moq.Origin, path string, read func(*client.Follower)) {
	for {
		f := &client.Follower{Origin: origin, Name: path}
		if _, _, _, err := f.Find(ctx); err != nil {
			return
		}
		if read(f); f.Pause(ctx) != nil {
			return
		}
	}
}

// framesOf yields the payloads of a track. Why it ends does not matter: the judge finds what is missing.
func framesOf(ctx context.Context, f *client.Follower, track string, start moq.Start) func(func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for frame, err := range f.Frames(ctx, track, moq.SubscribeOptions{MaxAge: showTime, Start: start}) {
			if err != nil || !yield(frame.Payload) {
				return
			}
		}
	}
}

func firstVideo(ctx context.Context, f *client.Follower) (video catalog.Rendition, ok bool) {
	for doc := range framesOf(ctx, f, catalog.HangTrack, moq.Start{}) {
		if all := (catalog.Documents{Hang: doc}).Renditions(); len(all) > 0 && all[0].Video {
			return all[0], true
		}
	}
	return catalog.Rendition{}, false
}

// packetsOf returns the samples in some fragments.
func packetsOf(t *testing.T, initSegment, fragments []byte) (all packets) {
	init, err := cmaf.ParseInit(initSegment)
	must(t, err)
	samples, err := init.Samples(nil, fragments)
	must(t, err)
	at := func(units int64) time.Duration {
		return time.Duration(units) * time.Second / time.Duration(init.Timescale)
	}
	for _, s := range samples {
		must(t, all.add(packet{video: init.Video, key: s.Key, pts: at(s.PTS), dts: at(s.DTS)}, s.Payload))
	}
	return all
}

// replayedMarks reads the timelines that the catalog of a replay lists.
func (s *site) replayedMarks(t *testing.T, path string) (all []mark) {
	var hang json.RawMessage
	s.fetchJSON(t, path, catalog.HangTrack, &hang)
	for _, track := range (catalog.Documents{Hang: hang}).DataTracks() {
		cmd := s.relay.Ours(t, "subscribe", "--name", path, "--track", track.Name, "--start", "0", "--raw")
		var objects [][]byte
		for in := json.NewDecoder(bytes.NewReader(testproc.Run(t, "subscribe", cmd))); in.More(); {
			var object json.RawMessage
			must(t, in.Decode(&object))
			objects = append(objects, object)
		}
		all = append(all, marksIn(t, track.Name, objects)...)
	}
	return all
}

// calendar has the date of each frame of an HLS rendition, and its date ranges.
type calendar struct {
	frames []datedFrame
	zero   time.Time // the date of the timestamp 0, by the last segment that begins with a key frame
	ranges []hlscheck.DateRange
}

type datedFrame struct {
	discontinuity int
	date          time.Time
}

// add takes a segment.
func (c *calendar) add(s hlscheck.Segment, frames packets) {
	if frames[0].key || c.zero.IsZero() {
		c.zero = s.Date.Add(-frames[0].pts)
	}
	for _, p := range frames {
		c.frames = append(c.frames, datedFrame{s.Discontinuity, c.zero.Add(p.pts)})
	}
}

// mark gives the playback of the rendition the marks of its date ranges.
func (c *calendar) mark(t *testing.T, p playback) playback {
	if len(c.ranges) > 0 && len(c.frames) != len(p.frames) {
		t.Fatalf("%d frames are in the segments, and %d are shown", len(c.frames), len(p.frames))
	}
	slices.SortFunc(c.frames, func(a, b datedFrame) int {
		return cmp.Or(cmp.Compare(a.discontinuity, b.discontinuity), a.date.Compare(b.date))
	})
	for _, r := range c.ranges {
		m, nearest := markOfRange(t, r), moq.Unlimited
		for i, f := range p.frames {
			// At a takeover both encoders show the same moments, which then have the same dates.
			if after := r.Start().Sub(c.frames[i].date); f.encoder == m.encoder && after.Abs() < nearest {
				m.at, nearest = f.at+after, after.Abs()
			}
		}
		p.marks = append(p.marks, m)
	}
	return p
}

// markOfRange returns the mark of a date range, without its time.
func markOfRange(t *testing.T, r hlscheck.DateRange) mark {
	if text := cmp.Or(r["SCTE35-OUT"], r["SCTE35-CMD"]); text != "" {
		section, err := hex.DecodeString(text[len("0x"):])
		must(t, err)
		return cueMark(t, section, 0)
	}
	value, err := url.PathUnescape(r["X-VALUE"])
	must(t, err)
	return tagMark(t, []byte(value), 0)
}
