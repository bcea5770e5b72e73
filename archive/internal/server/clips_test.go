package server

import (
	"bytes"
	"crypto/md5"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// film is filmLength of video with B-frames, in groups of two seconds, and of AAC.
type film struct {
	tracks  []*media.Track
	samples []filmSample
}

type filmSample struct {
	track *media.Track
	media.Sample
}

// filmLength is a whole number of frames and of packets.
const filmLength = 8 * time.Second

func (f *film) Tracks(all []*media.Track) error {
	f.tracks = all
	return nil
}

func (f *film) Sample(t *media.Track, s media.Sample) error {
	if s.Payload = bytes.Clone(s.Payload); s.PTS >= 0 && t.Time(s.PTS) < filmLength {
		f.samples = append(f.samples, filmSample{t, s})
	}
	return nil
}

func ffmpeg(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	cmd := exec.Command(testtool.Find(t, program, "apt-get install ffmpeg"), append([]string{"-v", "warning"}, args...)...)
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("%s %q: %v\n%s", program, args, err, &complaints)
	}
	return out
}

func newFilm(t *testing.T, size string, options ...string) *film {
	t.Helper()
	return encodeFilm(t, size, append([]string{"-c:v", "libx264", "-sc_threshold", "0"}, options...)...)
}

// encodeFilm is newFilm with the video encoder that the options name.
func encodeFilm(t *testing.T, size string, options ...string) *film {
	t.Helper()
	name := filepath.Join(t.TempDir(), "film.mp4")
	ffmpeg(t, "ffmpeg", slices.Concat([]string{"-f", "lavfi", "-i", "testsrc2=rate=10:size=" + size, "-f", "lavfi", "-i", "anoisesrc=r=16000:seed=1", "-t", "8",
		"-preset", "veryfast", "-g", "20", "-c:a", "aac", "-b:a", "16k"}, options, []string{name})...)
	file, err := os.Open(name)
	check(t, err)
	defer func() { _ = file.Close() }()
	f := new(film)
	check(t, media.Read(file, f))
	return f
}

// studio publishes films in a loop, through media.Writer.
type studio struct {
	t         *testing.T
	w         *media.Writer
	broadcast *moq.Broadcast
	end       func()
	played    time.Duration
	// sent has the times of the samples so far in seconds, by the hash of their payload.
	sent map[string][]float64
}

func (r *rig) studio(path string) *studio {
	b := moq.NewBroadcast(moq.NewCache(256<<20), nil)
	w, err := media.NewWriter(b)
	check(r.t, err)
	announcement := r.origin.Publish(path, b)
	return &studio{t: r.t, w: w, broadcast: b, sent: make(map[string][]float64), end: func() {
		check(r.t, w.Close())
		time.Sleep(media.WithdrawDelay)
		announcement.Withdraw()
		synctest.Wait()
	}}
}

// play sends a film a number of times, with the samples that keep is true of; nil = all.
func (s *studio) play(f *film, times int, keep func(*filmSample) bool) {
	check(s.t, s.w.Tracks(time.Now(), f.tracks))
	for range times {
		began := time.Now()
		for _, sample := range f.samples {
			time.Sleep(time.Until(began.Add(sample.track.Time(sample.DTS))))
			if keep != nil && !keep(&sample) {
				continue
			}
			shift := sample.track.Units(s.played)
			sample.DTS, sample.PTS = sample.DTS+shift, sample.PTS+shift
			hash := fmt.Sprintf("MD5:%x", md5.Sum(sample.Payload))
			s.sent[hash] = append(s.sent[hash], sample.track.Time(sample.PTS).Seconds())
			check(s.t, s.w.Sample(time.Now(), sample.track, sample.Sample))
		}
		time.Sleep(time.Until(began.Add(filmLength)))
		s.played += filmLength
	}
}

// savedClip is a response in a file.
type savedClip struct {
	*httptest.ResponseRecorder
	file string
}

func (r *rig) save(target string) savedClip {
	r.t.Helper()
	c := savedClip{r.call("GET", target), filepath.Join(r.t.TempDir(), "clip.mp4")}
	if c.Code != 200 || c.Header().Get("Content-Length") != fmt.Sprint(c.Body.Len()) {
		r.t.Fatalf("%s: %d %v %.200s", target, c.Code, c.Header(), c.Body)
	}
	check(r.t, os.WriteFile(c.file, c.Body.Bytes(), 0o600))
	return c
}

// next returns the target of the link to the next part; "" = there is none.
func (c savedClip) next(path string) string {
	query, _, ok := strings.Cut(strings.TrimPrefix(c.Header().Get("Link"), "<"), ">")
	if !ok {
		return ""
	}
	return path + query
}

// expect has ffmpeg decode the clip without a complaint. It must last from one second of the source to another, have that many
// pictures, and present each packet when the source did.
func (c savedClip) expect(t *testing.T, s *studio, from, to float64, pictures int, kinds string) {
	t.Helper()
	decoded := ffmpeg(t, "ffmpeg", "-i", c.file, "-fps_mode", "passthrough", "-map", "0", "-f", "framecrc", "-")
	var found struct {
		Format struct {
			Duration float64 `json:",string"`
		}
		Streams []struct {
			Kind string `json:"codec_type"`
		}
		Packets []struct {
			Time float64 `json:"pts_time,string"`
			Size int     `json:",string"`
			Hash string  `json:"data_hash"`
		}
	}
	check(t, json.Unmarshal(ffmpeg(t, "ffprobe", "-of", "json", "-show_data_hash", "MD5", "-show_entries", "format=duration:stream=codec_type:packet=pts_time,size,data_hash", c.file), &found))
	if got := fmt.Sprint(found.Streams); got != kinds || math.Abs(found.Format.Duration-(to-from)) > 0.01 {
		t.Errorf("%s for %.3f s, want %s for %.3f s", got, found.Format.Duration, kinds, to-from)
	}
	if got := bytes.Count(decoded, []byte("\n0,")); pictures > 0 && got != pictures {
		t.Errorf("%d pictures, want %d", got, pictures)
	}
	const silentSize = 4 // of a frame of AAC in mono that fills a hole
	for _, p := range found.Packets {
		if p.Size <= silentSize && s.sent[p.Hash] == nil {
			continue
		}
		nearest := math.Inf(1)
		for _, sent := range s.sent[p.Hash] {
			nearest = min(nearest, math.Abs(sent-from-p.Time))
		}
		if nearest > 0.002 {
			t.Fatalf("the packet at %.3f s is %.3f s out of step", p.Time, nearest)
		}
	}
}

const both, videoOnly = "[{video} {audio}]", "[{video}]"

func TestClipAcrossChunksAndAGap(t *testing.T) {
	testtool.SlowWithRace(t)
	f := newFilm(t, "64x36")
	var s *studio
	var byOffset, byDate, sound savedClip
	outer := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(t), time.Now()
		s = r.studio("cam.hang")
		s.play(f, 10, nil)
		r.kill()
		s.play(f, 6, nil) // of which the publisher keeps 30 s
		r.start()
		s.play(f, 25, nil)

		moved := r.call("GET", "/clip/cam.hang?from=-10s")
		if got := moved.Header().Get("Location"); moved.Code != 307 || !strings.Contains(got, "from=317.9") || !strings.Contains(got, "to=327.9") {
			t.Errorf("a span that moves: %d %q", moved.Code, got)
		}
		s.end()
		keep := func(c savedClip, name string) savedClip {
			c.file = filepath.Join(outer, name)
			check(t, os.WriteFile(c.file, c.Body.Bytes(), 0o600))
			return c
		}
		byOffset = keep(r.save("/clip/cam.hang?from=10.7&to=5:10.7"), "offset.mp4")
		byDate = keep(r.save("/clip/cam.hang?from="+start.Add(201*time.Second).UTC().Format(time.RFC3339)+"&to=205"), "date.mp4")
		sound = keep(r.save("/clip/cam.hang?from=1&to=3&video=none"), "sound.mp4")

		whole := byOffset.Body.Bytes()
		part := r.call("GET", "/clip/cam.hang?from=10.7&to=5:10.7", "Range", "bytes=100000-299999", "If-Range", byOffset.Header().Get("ETag"))
		if part.Code != 206 || !bytes.Equal(part.Body.Bytes(), whole[100000:300000]) || bytes.Index(whole, []byte("moov")) > 100 {
			t.Errorf("a range: %d, %d bytes", part.Code, part.Body.Len())
		}
		for target, status := range map[string]int{
			"cam.hang?from=400": 404, "cam.hang?from=85&to=90": 404, "cam.hang?run=x": 404, "other": 404, "cam.hang?video=x": 404,
			"cam.hang?from=5&to=4": 400, "cam.hang?form=5": 400, "cam.hang?to=noon": 400,
		} {
			if got := r.call("GET", "/clip/"+target); got.Code != status {
				t.Errorf("%s: %d %.100q, want %d", target, got.Code, got.Body, status)
			}
		}
	})
	byOffset.expect(t, s, 10.7, 310.7, 3000-160, both)
	var from float64
	_, _ = fmt.Sscan(byDate.Header().Get("Moqmesh-From"), &from)
	if byDate.expect(t, s, from, 205, 0, both); math.Abs(from-201) > 0.25 { // frames are sent that long before they are shown
		t.Errorf("the clip by date begins at %v s", from)
	}
	sound.expect(t, s, 1, 3, 0, "[{audio}]")
}

func TestClipIsSplitAtChangesOfFormatAndPublisher(t *testing.T) {
	testtool.SlowWithRace(t)
	small, large := newFilm(t, "64x36"), newFilm(t, "96x54")
	large.tracks[1] = small.tracks[1]
	for i, sample := range large.samples {
		if !sample.track.Video {
			large.samples[i].track = small.tracks[1]
		}
	}
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(t), time.Now()
		first := r.studio("cam.hang")
		first.play(small, 1, nil)
		first.play(large, 1, nil)
		first.end()
		second := r.studio("cam.hang") // its audio track stays empty
		second.play(small, 1, func(s *filmSample) bool { return s.track.Video })
		second.end()

		c := r.save("/clip/cam.hang?from=" + start.UTC().Format(time.RFC3339))
		c.expect(t, first, 0, 8, 80, both)
		c = r.save(c.next("/clip/cam.hang"))
		c.expect(t, first, 8, 16, 80, both)
		c = r.save(c.next("/clip/cam.hang"))
		if c.expect(t, second, 0, 8, 80, videoOnly); c.next("") != "" {
			t.Errorf("after the last part comes %s", c.next(""))
		}
	})
}

// TestClipAbove4GiB pads each picture with filler data (H.264, NAL unit type 12).
func TestClipAbove4GiB(t *testing.T) {
	if !testtool.Long {
		testtool.NotApplicable(t, `it writes 9 GB, in "make long"`)
	}
	f := newFilm(t, "64x36")
	const size = 1 << 20
	filler := append(append([]byte{0, size >> 16, 0, 0, 12}, bytes.Repeat([]byte{0xff}, size-2)...), 0x80)
	for i, sample := range f.samples {
		if sample.track.Video {
			f.samples[i].Payload = append(sample.Payload, filler...)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Record.Tracks = nil })
		s := r.studio("cam.hang")
		s.play(f, 55, nil)
		s.end()
		c := savedClip{httptest.NewRecorder(), filepath.Join(t.TempDir(), "clip.mp4")}
		file, err := os.Create(c.file)
		check(t, err)
		r.publicHandler().ServeHTTP(toFile{c.ResponseRecorder, file}, httptest.NewRequest("GET", "/clip/cam.hang?from=1", nil))
		written, err := file.Seek(0, io.SeekCurrent)
		if check(t, err); written < 1<<32 {
			t.Fatalf("the clip has %d bytes", written)
		}
		check(t, file.Close())
		c.expect(t, s, 1, 440, 4390, both)
	})
}

type toFile struct {
	*httptest.ResponseRecorder
	file *os.File
}

func (w toFile) Write(p []byte) (int, error) { return w.file.Write(p) }

func TestClipIsCutAnewAfterRetention(t *testing.T) {
	testtool.SlowWithRace(t)
	f := newFilm(t, "64x36")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(c *conf.Config) { c.Retention.Age = 6 * time.Minute })
		s := r.studio("cam.hang")
		s.play(f, 40, nil)
		s.end()
		broken := 0
		for range 12 { // often enough to keep it in the cache
			if got := r.call("GET", "/clip/cam.hang?from=0"); got.Code == 200 && got.Header().Get("Content-Length") != fmt.Sprint(got.Body.Len()) {
				broken++
			}
			time.Sleep(25 * time.Second)
		}
		if broken > 0 {
			t.Errorf("%d downloads broke off", broken)
		}
	})
}
