package media

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// syncJudge is a sink behind a Restamper. Each payload ends with the millisecond of its capture.
type syncJudge struct {
	Restamper
	now     time.Time
	offsets map[bool]map[int]time.Duration // of video or not: the time that the frame of a millisecond got, less that
}

func (j *syncJudge) Sample(t *Track, s Sample) error { return j.Restamper.Sample(j.now, t, s) }

func (j *syncJudge) take(_ time.Time, t *Track, s Sample) error {
	ms := binary.BigEndian.Uint32(s.Payload[len(s.Payload)-4:])
	j.offsets[t.Video][int(ms)] = t.Time(s.PTS) - time.Duration(ms)*time.Millisecond
	return nil
}

// fault returns milliseconds for the frame that is captured at a millisecond.
type fault func(ms int) int

func (f fault) at(ms int) int {
	if f == nil {
		return 0
	}
	return f(ms)
}

func between(from, to, by int) fault {
	return func(ms int) int {
		if ms >= from && ms < to {
			return by
		}
		return 0
	}
}

func stepBy(by int) fault { return between(10_000, math.MaxInt, by) }

func driftBy(rate float64, from int) fault {
	return func(ms int) int { return int(rate * float64(max(ms-from, 0))) }
}

type syncCase struct {
	video, audio     fault   // errors of their timestamps
	noVideo, noAudio fault   // not 0: the frame is missing
	delay            fault   // of video on its way
	slow             float64 // by how much the sample clock of the audio is
	healthy          bool    // nothing may move
	synced, length   int     // seconds: from when the tracks are in sync, and 40 unless it is set
}

// play sends video at 25 frames a second and Opus, and returns how many frames that were.
func (c syncCase) play(t *testing.T, j *syncJudge, way string) int {
	t.Helper()
	type frame struct {
		video            bool
		ms, stamp, comes int
	}
	var all []frame
	rnd := rand.New(rand.NewPCG(1, 2))
	for n := 0; n < 1000*cmp.Or(c.length, 40); n += 20 {
		if n%40 == 0 && c.noVideo.at(n) == 0 {
			all = append(all, frame{true, n, n + c.video.at(n), n + c.delay.at(n) + rnd.IntN(15)})
		}
		if ms := int(float64(n) * (1 + c.slow)); c.noAudio.at(ms) == 0 {
			all = append(all, frame{false, ms, n + c.audio.at(ms), ms + rnd.IntN(15)})
			if way == "bursts" {
				all[len(all)-1].comes = int(float64(n/240+1) * 240 * (1 + c.slow))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b frame) int { return a.comes - b.comes })
	l, began := NewLive(j), j.now
	video, audio := addH264(l), l.Add()
	err := audio.SetOpus(2)
	for _, f := range all {
		if way != "file" {
			j.now = began.Add(time.Duration(f.comes) * time.Millisecond)
		}
		s, pts := audio, int64(f.stamp)*90
		if f.video {
			s = video
		}
		if way == "reports" && f.ms%1000 < 22 {
			s.Report(pts, began.Add(time.Duration(f.ms+rnd.IntN(21)-10)*time.Millisecond))
		}
		if f.video {
			err = cmp.Or(err, s.WriteVideo(pts, pts, [][]byte{testSPS, testPPS, binary.BigEndian.AppendUint32([]byte{0x65, 0x88, 0x84}, uint32(f.ms))}))
		} else {
			err = cmp.Or(err, s.WriteAudio(pts, binary.BigEndian.AppendUint32([]byte{0xFC}, uint32(f.ms))))
		}
	}
	if err := cmp.Or(err, j.Flush()); err != nil {
		t.Fatal(err)
	}
	return len(all)
}

func (c syncCase) check(t *testing.T, way string) error {
	t.Helper()
	var warnings Warnings
	j := &syncJudge{now: time.Unix(1_800_000_000, 0), offsets: map[bool]map[int]time.Duration{true: {}, false: {}}}
	j.Restamper = Restamper{Next: j.take, Warn: func(w Warning) { warnings.Add(w) }}
	if sent := c.play(t, j, way); len(j.offsets[true])+len(j.offsets[false]) != sent || (warned(&warnings, WarnSync, "") == 0) != c.healthy {
		return fmt.Errorf("%d and %d of %d frames, warnings %v", len(j.offsets[true]), len(j.offsets[false]), sent, warnings.List())
	}
	if way == "bursts" { // their order tells less
		c.synced *= 2
	}
	for ms := 1000 * c.synced; ms < 1000*cmp.Or(c.length, 40); ms++ {
		audio, heard := j.offsets[false][ms]
		if video, seen := j.offsets[true][ms/40*40]; heard && seen && (audio-video).Abs() > 80*time.Millisecond {
			return fmt.Errorf("at %d ms the audio is %v behind", ms, audio-video)
		}
	}
	return nil
}

// TestLipSync: whatever the clock of one track does, what was captured together is played together, and no frame is lost.
func TestLipSync(t *testing.T) {
	testtool.Slow(t)
	slight := syncCase{slow: 0.002, synced: 40, length: 90}
	if testtool.Long {
		slight = syncCase{slow: 0.0001, synced: 800, length: 7200}
	}
	hole := between(10_000, 13_000, 1)
	for name, c := range map[string]syncCase{
		"nothing":                   {healthy: true},
		"video steps ahead":         {video: stepBy(5000)},
		"video steps a little":      {video: stepBy(400)},
		"video steps by hours":      {video: stepBy(7_200_000)},
		"video steps back":          {video: stepBy(-5000)},
		"audio steps ahead":         {audio: stepBy(2000)},
		"audio steps back":          {audio: stepBy(-5000)},
		"audio steps back a little": {audio: stepBy(-600)},
		"two stray frames":          {video: between(10_000, 10_080, 3000)},
		"a step and its return":     {video: between(10_000, 20_000, 3000)},
		"one after the other":       {video: stepBy(5000), audio: between(14_000, math.MaxInt, 5000)},
		"slow sample clock":         {slow: 0.05, synced: 10},
		"fast sample clock":         {slow: -0.02, synced: 10},
		"slow audio timestamps":     {audio: driftBy(-0.05, 0), synced: 15},
		"fast audio timestamps":     {audio: driftBy(0.05, 0), synced: 15},
		"video begins to drift":     {video: driftBy(0.05, 10_000), synced: 20, length: 50},
		"drift that ends":           {video: func(ms int) int { return min(ms, 15_000) / 20 }, synced: 18},
		"slight drift":              slight,
		"both step":                 {video: stepBy(5000), audio: stepBy(5000), healthy: true},
		"both start anew":           {video: stepBy(-10_000), audio: stepBy(-10_000), healthy: true},
		"a hole in the audio":       {noAudio: hole, healthy: true},
		"a short hole":              {noAudio: between(10_000, 10_300, 1), healthy: true},
		"a hole in the video":       {noVideo: hole, healthy: true},
		"an outage":                 {noVideo: hole, noAudio: between(10_200, 13_400, 1), healthy: true},
		"slides":                    {noVideo: func(ms int) int { return ms % 6000 / 1000 }, healthy: true},
		"video gets a delay":        {delay: stepBy(400), healthy: true},
		"a delay, and later drift":  {delay: stepBy(400), video: driftBy(0.02, 30_000), synced: 45, length: 100},
		"a backlog is dropped":      {delay: between(10_000, 70_000, 400), noVideo: between(70_000, 70_400, 1), healthy: true, length: 80},
		"a buffer's level wanders":  {delay: func(ms int) int { return int(300 * math.Sin(float64(ms)/1500)) }, healthy: true},
	} {
		for _, way := range []string{"live", "file", "bursts", "reports"} {
			if err := c.check(t, way); err != nil {
				t.Errorf("%s, %s: %v", name, way, err)
			}
		}
	}
}

// TestSenderReports: they align tracks whose times begin apart, and their noise moves nothing later.
func TestSenderReports(t *testing.T) {
	for _, c := range []syncCase{{video: between(0, math.MaxInt, 700)}, {audio: between(0, math.MaxInt, 3000)}} {
		c.healthy, c.synced, c.length = true, 1, 200
		if err := c.check(t, "reports"); err != nil {
			t.Error(err)
		}
	}
}

// faulty is a sink that adds to the times of video frames, by their number, before a Restamper.
type faulty struct {
	Restamper
	fault
	frames int
}

func (f *faulty) Sample(t *Track, s Sample) error {
	if by := t.Units(time.Duration(f.at(f.frames)) * time.Millisecond); t.Video {
		s.DTS, s.PTS, f.frames = s.DTS+by, s.PTS+by, f.frames+1
	}
	return f.Restamper.Sample(time.Unix(1_800_000_000, 0), t, s)
}

// TestLipSyncOfFiles: as ffmpeg interleaves them, steps of the video are taken out exactly, and holes in either track stay.
func TestLipSyncOfFiles(t *testing.T) {
	const holes = x264 + "-preset ultrafast -vsync vfr -af aselect='not(between(t,7,9)+between(t,10,10.3))' -vf select='not(between(t,12,13))' "
	dir := ffmpeg(t, "-f lavfi -i color=s=32x32:d=16 -f lavfi -i sine=r=16000:d=16"+holes+"a.ts"+holes+"-pes_payload_size 0 b.ts"+holes+"a.mp4"+
		holes+"-movflags empty_moov -frag_duration 1 b.mp4")
	for _, name := range []string{"a.ts", "b.ts", "a.mp4", "b.mp4"} {
		want := collect(t, load(t, dir, name))
		for i, fault := range []fault{nil, between(60, 62, 3000), between(60, math.MaxInt, 5000), between(60, math.MaxInt, -2000)} {
			got := new(listener)
			f := &faulty{fault: fault, Restamper: Restamper{Warn: got.Warn, Next: func(_ time.Time, t *Track, s Sample) error { return got.Sample(t, s) }}}
			err := cmp.Or(Read(bytes.NewReader(load(t, dir, name)), f), f.Flush())
			got.tracks = slices.SortedFunc(maps.Keys(got.samples), func(a, b *Track) int { return b.Width - a.Width })
			if err := cmp.Or(err, sameFrames(&got.collector, want)); err != nil || warned(&got.warnings, WarnSync, "") != uint64(min(i, 1)) {
				t.Errorf("%s, fault %d: %v, warnings %v", name, i, err, got.warnings.List())
			}
		}
	}
}
