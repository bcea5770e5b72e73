package mediabench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// film is the samples of an MP4, in the order of their decode times.
type film struct {
	tracks  []*media.Track
	samples []filmSample
	bytes   int64
	frames  int           // of video
	length  time.Duration // from the first of those to the end of the last
}

type filmSample struct {
	track *media.Track
	media.Sample
}

func (s filmSample) at() time.Duration { return s.track.Time(s.DTS) }

// Tracks implements [media.Sink].
func (f *film) Tracks(all []*media.Track) error {
	f.tracks = all
	return nil
}

// Sample implements [media.Sink].
func (f *film) Sample(t *media.Track, s media.Sample) error {
	s.Payload = bytes.Clone(s.Payload)
	f.samples = append(f.samples, filmSample{t, s})
	return nil
}

func readFilm(name string) (*film, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return parseFilm(bytes.NewReader(data))
}

func parseFilm(r io.Reader) (*film, error) {
	f := new(film)
	if err := media.Read(r, f); err != nil {
		return nil, err
	}
	slices.SortStableFunc(f.samples, func(a, b filmSample) int { return cmp.Compare(a.at(), b.at()) })
	video := slices.DeleteFunc(slices.Clone(f.samples), func(s filmSample) bool { return !s.track.Video })
	if len(video) == 0 {
		return nil, errors.New("the film has no video")
	}
	first, last := video[0], video[len(video)-1]
	f.frames, f.length = len(video), last.track.Time(last.DTS+int64(last.Duration)-first.DTS)
	f.samples = slices.DeleteFunc(f.samples, func(s filmSample) bool { return s.at() < first.at() || s.at() >= first.at()+f.length })
	for _, s := range f.samples {
		f.bytes += int64(len(s.Payload))
	}
	return f, nil
}

// play repeats the film in real time, after a delay, until ctx ends or the writer fails.
func (f *film) play(ctx context.Context, w *media.Writer, delay time.Duration) error {
	start := time.Now().Add(delay - f.samples[0].at())
	if err := w.Tracks(time.Now(), f.tracks); err != nil {
		return err
	}
	for shift := time.Duration(0); ; shift += f.length {
		for _, s := range f.samples {
			if err := timing.Sleep(ctx, time.Until(start.Add(shift+s.at()))); err != nil {
				return err
			}
			s.DTS, s.PTS = s.DTS+s.track.Units(shift), s.PTS+s.track.Units(shift)
			if err := w.Sample(time.Now(), s.track, s.Sample); err != nil {
				return err
			}
		}
	}
}

// maxPlays is how often the film is played at a time. Packaging it for each broadcast would take most of the load's processor.
const maxPlays = 10

// publish plays the film as broadcasts of an origin until ctx ends. They begin spread over a group, as independent encoders do.
func (f *film) publish(ctx context.Context, p *programs, origin *moq.Origin, broadcasts int) error {
	plays := min(broadcasts, maxPlays)
	for i := range plays {
		b := moq.NewBroadcast(origin.Cache(), nil)
		w, err := media.NewWriter(b)
		if err != nil {
			return err
		}
		for n := i; n < broadcasts; n += plays {
			origin.Publish(camera(n), b)
		}
		p.feeding.Go(func() { _ = f.play(ctx, w, 2*time.Second*time.Duration(i)/time.Duration(plays)) }) // a failure shows in what is stored
	}
	p.feeding.Go(func() {
		for now := range timing.Ticks(ctx, time.Second) {
			origin.Cache().Advance(now)
		}
	})
	return nil
}

func camera(i int) string { return "cam" + strconv.Itoa(i) }
