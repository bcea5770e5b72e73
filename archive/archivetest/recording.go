package archivetest

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// Recording is written straight into a store, faster than it could be published.
// It is CMAF with 25 frames of video and 50 packets of audio a second. Its samples cannot be decoded.
type Recording struct {
	Seconds, GroupSeconds int
	Bitrate               int  // of the video, in bit/s
	Fragments             bool // each group is one frame with all its samples
}

// Payload returns the sample with a number, which it has at both ends.
func Payload(number, size int) []byte {
	b := make([]byte, size)
	binary.BigEndian.PutUint32(b, uint32(number))
	binary.BigEndian.PutUint32(b[size-4:], uint32(number))
	return b
}

// Write stores the recording as the ended run "r" of a broadcast.
func (r Recording) Write(t TB, s *store.Store, broadcast string) *store.Run {
	t.Helper()
	run, err := s.Begin(broadcast, "r")
	check(t, err)
	r.writeTrack(t, begin(t, run, "video", &codecs.VP9{Width: 1920, Height: 1080, BitDepth: 8}), 25, r.Bitrate)
	r.writeTrack(t, begin(t, run, "audio", &codecs.Opus{ChannelCount: 2}), 50, 128_000)
	check(t, run.End())
	return run
}

func begin(t TB, run *store.Run, kind string, codec codecs.Codec) *store.Writer {
	var init seekablebuffer.Buffer
	check(t, (&fmp4.Init{Tracks: []*fmp4.InitTrack{{ID: 1, TimeScale: 1000, Codec: codec}}}).Marshal(&init))
	w, err := run.Record(kind, moq.TrackInfo{Timescale: 1000})
	check(t, err)
	w.Describe(store.Format{Kind: kind, Hang: fmt.Appendf(nil, `{"container":{"kind":"cmaf","init":%q}}`, base64.StdEncoding.EncodeToString(init.Bytes()))}, true)
	return w
}

func (r Recording) writeTrack(t TB, w *store.Writer, rate, bitrate int) {
	inGroup, step := rate*r.GroupSeconds, 1000/rate
	for group := range uint64(r.Seconds / r.GroupSeconds) {
		_, _, err := w.Resume(t.Context(), group)
		check(t, err)
		var samples []cmaf.Sample
		for i := range inGroup {
			n := int(group)*inGroup + i
			samples = append(samples, cmaf.Sample{DTS: int64(n * step), PTS: int64(n * step), Duration: uint32(step), Key: i == 0, Payload: Payload(n, bitrate/8/rate)})
			if w.Name == "audio" {
				samples[len(samples)-1].Payload[0] = 0xf8 // in Opus, this byte says 20 ms
			}
			if !r.Fragments || i == inGroup-1 {
				check(t, w.Append(group, moq.Frame{Timestamp: uint64(samples[0].PTS), Payload: cmaf.AppendFragment(nil, uint32(n), 1, samples)}))
				samples = nil
			}
		}
		check(t, w.Finish(group, true))
	}
	check(t, w.Close())
}

func check(t TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Seed writes the recording into the folder of an archive that has not started yet.
func (r Recording) Seed(t TB, folder, broadcast string) {
	s, err := store.Open(t.Context(), folder, store.Options{Log: discard})
	check(t, err)
	r.Write(t, s, broadcast)
	check(t, s.Close())
}

// SeedHistory gives a broadcast a run with a page for each hour, of video, audio and their HLS indexes.
func SeedHistory(ctx context.Context, folder, broadcast string, hours int) (err error) {
	now := time.Now().Add(-time.Duration(hours) * time.Hour)
	s, err := store.Open(ctx, folder, store.Options{Log: discard, Clock: func() time.Time { return now }, Sync: func(*os.File) error { return nil }})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for hour := range uint64(hours) {
		run, err := s.Begin(broadcast, "run")
		if err != nil {
			return err
		}
		for _, name := range []string{"video", "audio", "video.hls", "audio.hls"} {
			w, err := run.Record(name, moq.TrackInfo{Timescale: 90000})
			if err != nil {
				return err
			}
			group := 1800 * hour
			_, _, err = w.Resume(ctx, group)
			if err := errors.Join(err, w.Append(group, moq.Frame{Timestamp: 2 * 90000 * group}), w.Finish(group, true), w.Close()); err != nil {
				return err
			}
		}
		if err := run.End(); err != nil { // so that the next Begin reads the clock
			return err
		}
		now = now.Add(time.Hour)
	}
	return nil
}
