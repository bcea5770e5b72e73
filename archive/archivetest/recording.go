// Package testrecording writes recordings straight into a store, faster than they could be published.
package testrecording

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// Recording is CMAF with 25 frames of video and 50 packets of audio a second. Its samples cannot be decoded.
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
func (r Recording) Write(t testing.TB, s *store.Store, broadcast string) *store.Run {
	t.Helper()
	run, err := s.Begin(broadcast, "r")
	check(t, err)
	r.writeTrack(t, begin(t, run, "video", &codecs.VP9{Width: 1920, Height: 1080, BitDepth: 8}), 25, r.Bitrate)
	r.writeTrack(t, begin(t, run, "audio", &codecs.Opus{ChannelCount: 2}), 50, 128_000)
	check(t, run.End())
	return run
}

func begin(t testing.TB, run *store.Run, kind string, codec codecs.Codec) *store.Writer {
	var init seekablebuffer.Buffer
	check(t, (&fmp4.Init{Tracks: []*fmp4.InitTrack{{ID: 1, TimeScale: 1000, Codec: codec}}}).Marshal(&init))
	w, err := run.Record(kind, moq.TrackInfo{Timescale: 1000})
	check(t, err)
	w.Describe(store.Format{Kind: kind, Hang: fmt.Appendf(nil, `{"container":{"kind":"cmaf","init":%q}}`, base64.StdEncoding.EncodeToString(init.Bytes()))}, true)
	return w
}

func (r Recording) writeTrack(t testing.TB, w *store.Writer, rate, bitrate int) {
	inGroup, step := rate*r.GroupSeconds, 1000/rate
	for group := range uint64(r.Seconds / r.GroupSeconds) {
		_, _, err := w.Resume(t.Context(), group)
		check(t, err)
		var samples []cmaf.Sample
		for i := range inGroup {
			n := int(group)*inGroup + i
			samples = append(samples, cmaf.Sample{DTS: int64(n * step), PTS: int64(n * step), Duration: uint32(step), Key: i == 0, Payload: Payload(n, bitrate/8/rate)})
			if !r.Fragments || i == inGroup-1 {
				check(t, w.Append(group, moq.Frame{Timestamp: uint64(samples[0].PTS), Payload: cmaf.AppendFragment(nil, uint32(n), 1, samples)}))
				samples = nil
			}
		}
		check(t, w.Finish(group, true))
	}
	check(t, w.Close())
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
