package worker

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
)

// transcodeAll returns a source and one of its renditions, each as a viewer got it.
func transcodeAll(t *testing.T, args, step string, edit func(*camera)) (source, made *viewer, format container.Track) {
	s := newStudio(t, nil)
	c := s.publish("cam", args)
	if edit != nil {
		edit(c)
	}
	from, _ := s.only(c.b)
	b, _ := s.take("cam")
	format = s.step(b, step)
	source, made = s.watch(c.b, from), s.watch(b, format)
	for n := 1; ; n++ {
		if from.Video || n == 1 {
			made.awaitGroups(t, n)
		}
		if !c.step() {
			break
		}
	}
	must(t, c.w.Close())
	<-source.done
	<-made.done
	if failures, skipped := s.Failures.Load(), s.Skipped.Load(); failures+skipped > 0 {
		t.Errorf("%d failures, %d skipped groups", failures, skipped)
	}
	return source, made, format
}

func TestVideoKeepsGroupsAndTimestamps(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args          string
		width, height int
	}{
		"B-frames, irregular GOPs": {x264 + "-bf 3 -g 99 -force_key_frames 0.5,0.9,2.1 -f mpegts", 96, 54},
		"variable frame rate":      {x264 + "-bf 0 -vf select=gt(mod(n\\,7)\\,1) -fps_mode vfr" + mp4, 96, 54},
		"portrait":                 {x264 + "-vf transpose -f mpegts", 54, 96},
		"anamorphic, interlaced":   {x264 + "-vf setsar=3/4 -flags +ildct -f mpegts", 72, 54},
		"intra refresh":            {x264 + "-tune zerolatency -intra-refresh 1 -f mpegts", 96, 54},
		"10 bits, 4:2:2":           {x264 + "-pix_fmt yuv422p10le" + mp4, 96, 54},
		"H.265, open GOPs":         {x265 + mp4, 96, 54},
		"VP9":                      {picture + "-c:v libvpx-vp9 -deadline realtime -cpu-used 8" + mp4, 96, 54},
		"AV1":                      {av1 + mp4, 96, 54},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "B-frames, irregular GOPs" {
				testtool.Slow(t)
			}
			source, made, format := transcodeAll(t, c.args, "54p", nil)
			if format.Width != c.width || format.Height != c.height {
				t.Errorf("%dx%d, want %dx%d", format.Width, format.Height, c.width, c.height)
			}
			want, got := source.got(), made.got()
			slices.SortFunc(want, func(a, b encode.Sample) int { return cmp.Compare(a.PTS, b.PTS) })
			if len(got) != len(want) || len(source.groups()) < 4 {
				t.Fatalf("%d of %d pictures in the groups %v", len(got), len(want), source.groups())
			}
			var group uint64
			for i, w := range want {
				if w.Key {
					group = w.Group
				}
				if g := got[i]; g.PTS != w.PTS || g.DTS != w.PTS || g.Key != w.Key || g.Group != group {
					t.Fatalf("picture %d: at %d, key %v, group %d; want %d, %v, %d", i, g.PTS, g.Key, g.Group, w.PTS, w.Key, group)
				}
			}
			const thumbnails = "-i - -fps_mode passthrough -s 8x8 -pix_fmt gray -f rawvideo"
			if d := difference(runFFmpeg(t, source.file, thumbnails), runFFmpeg(t, made.file, thumbnails)); d > 10 {
				t.Errorf("the pictures differ by %.1f levels on average", d)
			}
		})
	}
}

func difference(a, b []byte) (mean float64) {
	if len(a) != len(b) || len(a) == 0 {
		return math.Inf(1)
	}
	for i := range a {
		mean += math.Abs(float64(a[i])-float64(b[i])) / float64(len(a))
	}
	return mean
}

func TestTinyRenditionAvoidsLevel1b(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Ladder[1].Bitrate = 120_000 })
	s.publish("cam", plain)
	b, _ := s.take("cam")
	if format, _ := s.only(b); format.Codec != "avc1.64001e" {
		t.Errorf("codec %s", format.Codec)
	}
}

// Without B-frames in the source, each picture comes out before the next goes in.
func TestNoPictureIsHeldBack(t *testing.T) {
	t.Parallel()
	s := newStudio(t, nil)
	c := s.publish("cam", plain)
	b, _ := s.take("cam")
	format, _ := s.only(b)
	v := s.watch(b, format)
	for n := 15; n <= 45; n += 15 {
		await(t, "all pictures so far", func() bool { return len(v.got()) == n })
		c.step()
	}
}

// The source is silent up to 3 s. The tone must begin at that time in the AAC too, whatever was lost before.
func TestAACStaysInTime(t *testing.T) {
	t.Parallel()
	const rate = 48_000
	const mov = " -f mov -movflags empty_moov -frag_duration 100000"
	// Audio is sent at once, so each source must fit into the 64 KiB of ffmpeg's pipe. Otherwise a busy machine makes the
	// encoder fall a second behind, and it rightly skips ahead.
	for name, c := range map[string]struct {
		args           string
		lost, channels int
		priming        float64 // the seconds that the source's encoder puts before its input, unless the container says so
	}{
		"Opus":                   {"-c:a libopus" + mp4, 0, 1, 0},
		"a gap of half a second": {"-c:a libopus" + mp4, 25, 1, 0},
		"AC-3 in 5.1":            {"-c:a ac3 -ac 6 -b:a 96k -f mpegts", 5, 2, 256.0 / 48_000},
		"E-AC-3":                 {"-c:a eac3 -f mpegts", 5, 1, 256.0 / 48_000},
		"MP2 at 44.1 kHz":        {"-c:a mp2 -ar 44100 -b:a 96k -f mpegts", 5, 1, 481.0 / 44_100},
		"A-law":                  {"-c:a pcm_alaw -ar 8000" + mov, 5, 1, 0},
		"mu-law":                 {"-c:a pcm_mulaw -ar 8000" + mov, 5, 1, 0},
		"FLAC":                   {"-c:a flac -frame_size 1024 -strict -2" + mp4, 5, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "Opus" && name != "AC-3 in 5.1" {
				testtool.Slow(t)
			}
			source, made, format := transcodeAll(t, "-f lavfi -i sine=r=48000:d=1,volume=4,adelay=3000 -metadata:s language=spa "+c.args, "aac",
				func(cam *camera) { cam.samples = slices.Delete(cam.samples, 30, 30+c.lost) })
			language := "es"
			if strings.HasSuffix(c.args, mov) { // which has the codes of the Macintosh
				language = ""
			}
			if format.Codec != "mp4a.40.2" || format.Channels != c.channels || format.Parsed.Language != language {
				t.Errorf("%s with %d channels in %q", format.Codec, format.Channels, format.Parsed.Language)
			}
			if !slices.Equal(made.groups(), source.groups()) {
				t.Errorf("groups %v, want %v", made.groups(), source.groups())
			}
			pcm, onset := runFFmpeg(t, made.file, "-i - -ac 1 -f s16le"), 0
			for 2*onset < len(pcm) && int16(binary.LittleEndian.Uint16(pcm[2*onset:])) < 2000 {
				onset++
			}
			if at := float64(made.got()[0].PTS+int64(onset))/rate - source.start() - c.priming; math.Abs(at-3) > 0.01 {
				t.Errorf("the tone begins at %.3f s, want 3", at)
			}
		})
	}
}
