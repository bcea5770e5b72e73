package mediacmd

import (
	"cmp"
	"context"
	"encoding/base64"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestLoopKeepsPace: however often a file is repeated, its timestamps advance with the clock.
func TestLoopKeepsPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		announced := make(chan struct{})
		f := &film{ctx: ctx, b: moq.NewBroadcast(moq.NewCache(0), nil), announce: func() { close(announced) }, meter: new(meter)}
		in, began := demo.Film(), time.Now()
		go func() { _ = f.reel(in, in) }()
		<-announced
		var ahead []time.Duration // of each key frame
		for frame, err := range client.Frames(ctx, f.b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: time.Minute}) {
			if err == nil && frame.Index == 0 {
				ahead = append(ahead, time.Duration(frame.Timestamp)*time.Second/time.Duration(frame.Timescale)-time.Since(began))
			}
		}
		if len(ahead) < 30 || (ahead[len(ahead)-1]-ahead[1]).Abs() > time.Millisecond {
			t.Errorf("key frames are ahead of the clock by %v, want the same for all", ahead)
		}
	})
}

// TestFilmPacesSlides: all pictures of a file go out at their time, however far apart, and none waits for a stray timestamp.
func TestFilmPacesSlides(t *testing.T) {
	for name, tc := range map[string]struct {
		times []int64 // in ms
		takes time.Duration
		log   string
	}{
		"slides": {[]int64{0, 15_000, 30_000, 45_000}, 45 * time.Second, `^$`},
		"strays": {[]int64{0, 40, 9080, 120, 160, 9200, 240}, 240 * time.Millisecond, `^.*stray timestamp.* cure=.*\n.*warning repeated.* repeats=1\n$`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			f := &film{ctx: t.Context(), b: moq.NewBroadcast(moq.NewCache(0), nil), announce: func() {}, meter: new(meter)}
			f.log, f.strays = newConsole(&log).log(false), media.Restamper{Next: f.send, Warn: f.Warn}
			track, began := &media.Track{Video: true, Timescale: 1000}, time.Now()
			err := f.Tracks([]*media.Track{track})
			for _, at := range tc.times {
				err = cmp.Or(err, f.Sample(track, media.Sample{DTS: at, PTS: at, Key: true, Payload: []byte{1}}))
			}
			if err := cmp.Or(err, f.strays.Flush(), f.close()); err != nil {
				t.Fatal(err)
			}
			f.summarize()
			if took := time.Since(began); took != tc.takes || int(f.meter.total().Frames) != len(tc.times) || !regexp.MustCompile(tc.log).MatchString(log.String()) {
				t.Errorf("%s: %d frames in %v, log %q, want %+v", name, f.meter.total().Frames, took, log.String(), tc)
			}
		})
	}
}

func FuzzPublishClaims(f *testing.F) {
	f.Add(`{"root":"room","publish":["cam/**"]}`)
	f.Add(`{"put":"cam"}`)
	f.Fuzz(func(_ *testing.T, payload string) {
		publishClaims(payload)
		publishClaims("e30." + base64.RawURLEncoding.EncodeToString([]byte(payload)) + ".")
	})
}
