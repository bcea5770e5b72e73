package server

import (
	"bytes"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
)

// aired is a stretch of a clip that comes from one studio.
type aired struct {
	studio int
	first  float64 // the studio's time of its first video frame
	frames int
}

// stretches has ffmpeg decode a clip of films that were played once. In each stretch, audio and video must be in step.
func (c savedClip) stretches(t *testing.T, studios ...*studio) (all []aired) {
	t.Helper()
	ffmpeg(t, "ffmpeg", "-i", c.file, "-fps_mode", "passthrough", "-enc_time_base", "1:1000", "-f", "null", "-")
	shifts := make(map[string][]float64)
	for line := range strings.Lines(string(ffmpeg(t, "ffprobe", "-of", "csv=p=0", "-show_data_hash", "MD5", "-show_entries", "packet=codec_type,pts_time,data_hash", c.file))) {
		fields := strings.Split(strings.TrimSpace(line), ",")
		kind, hash := fields[0], fields[len(fields)-1]
		i := slices.IndexFunc(studios, func(s *studio) bool { return s.sent[hash] != nil })
		if i < 0 || len(fields) < 3 { // silence, or side data
			continue
		}
		at, err := strconv.ParseFloat(fields[1], 64)
		check(t, err)
		sent := studios[i].sent[hash][0]
		if n := len(shifts[kind]); n == 0 || math.Abs(shifts[kind][n-1]-(at-sent)) > 0.002 {
			if shifts[kind] = append(shifts[kind], at-sent); kind == "video" {
				all = append(all, aired{studio: i, first: sent})
			}
		}
		if kind == "video" {
			all[len(all)-1].frames++
		}
	}
	if !slices.EqualFunc(shifts["video"], shifts["audio"], func(a, b float64) bool { return math.Abs(a-b) < 0.002 }) {
		t.Errorf("audio and video are moved by different times: %v", shifts)
	}
	return all
}

// The key frame at which a run takes over begins an open GOP, so it does not reset the decoder.
func TestClipAcrossOpenGOPs(t *testing.T) {
	testtool.Slow(t)
	for codec, tc := range map[string]struct {
		options, logLevel string
		files, frames     int
	}{
		"H.265": {"-c:v libx265 -x265-params log-level=none:keyint=20:scenecut=0:b-adapt=0:bframes=2:pools=none", "warning", 1, 98},
		// ffmpeg complains whenever a file begins with an open GOP of H.264.
		"H.264": {"-c:v libx264 -x264-params open-gop=1:scenecut=0:b-adapt=0:bframes=2", "fatal", 3, 98},
	} {
		t.Run(codec, func(t *testing.T) {
			encode := func(video, audio string) *film {
				return encodeFilm(t, "64x64", append(strings.Fields(tc.options), "-vf", "noise=alls=60:allf=t,"+video, "-af", audio)...)
			}
			show, other := encode("null", "anull"), encode("negate", "volume=0.3")
			synctest.Test(t, func(t *testing.T) {
				withKey, owner := ownerOfAll(t)
				r := newRig(t, withKey, func(c *conf.Config) { c.Clips.Memory = 4 << 20 }) // so the clip keeps only some of its media
				primary := r.studio("cam")
				time.Sleep(time.Millisecond)
				standby := r.studio(".idle")
				var sending sync.WaitGroup
				sending.Go(func() { primary.play(show, 1, nil) })
				sending.Go(func() { standby.play(other, 1, nil) })
				time.Sleep(2550 * time.Millisecond)
				takeover := r.origin.Publish("cam", standby.broadcast)
				time.Sleep(4 * time.Second)
				takeover.Withdraw()
				sending.Wait()
				primary.end()
				standby.end()
				time.Sleep(10 * time.Second)

				var sent []string
				for _, run := range r.store.Runs("cam") {
					sent = append(sent, r.save("/clip/cam?off_air=1&run="+run.ID+owner).pictures(t, "fatal")...)
				}
				var shown []string
				files := 0
				for target := "/clip/cam"; target != ""; files++ {
					c := r.save(target)
					shown, target = append(shown, c.pictures(t, tc.logLevel)...), c.next("/clip/cam")
				}
				if len(shown) != tc.frames || files != tc.files {
					t.Errorf("%d frames in %d files, want %d in %d", len(shown), files, tc.frames, tc.files)
				}
				if slices.ContainsFunc(shown, func(sum string) bool { return !slices.Contains(sent, sum) }) {
					t.Error("a frame is in neither run")
				}
			})
		})
	}
}

// ownerOfAll returns a key for the archive, and the end of a query with a token of it that owns all recordings.
func ownerOfAll(t *testing.T) (withKey func(*conf.Config), query string) {
	t.Helper()
	key, err := token.GenerateKey("HS256", "k", nil)
	check(t, err)
	file, all := filepath.Join(t.TempDir(), "key.jwk"), token.Patterns{token.Everything}
	check(t, os.WriteFile(file, key.JSON(), 0o600))
	replays, err := token.ParsePatterns([]string{"**/.rewind/*"})
	check(t, err)
	jwt, err := key.Sign(token.Claims{Scope: token.Scope{Publish: replays, Subscribe: append(all, replays...)}})
	check(t, err)
	return func(c *conf.Config) { c.Auth.Key = file }, "&jwt=" + jwt
}

// pictures returns the checksums of the frames that ffmpeg decodes.
func (c savedClip) pictures(t *testing.T, logLevel string) (sums []string) {
	t.Helper()
	for line := range strings.Lines(string(ffmpeg(t, "ffmpeg", "-v", logLevel, "-i", c.file, "-an", "-fps_mode", "passthrough", "-enc_time_base", "1:1000", "-f", "framemd5", "-"))) {
		if !strings.HasPrefix(line, "#") {
			sums = append(sums, line[strings.LastIndexByte(line, ' '):])
		}
	}
	return sums
}

// The standby has B-frames, other parameter sets and another timescale. It is on the air from 2.55 s to 6.55 s.
func TestClipFollowsTheTimeline(t *testing.T) {
	testtool.Slow(t)
	const noise = "noise=alls=60:allf=t" // no two frames are alike, and a download takes several writes
	show := newFilm(t, "64x36", "-vf", noise, "-profile:v", "baseline")
	other := newFilm(t, "64x36", "-vf", noise, "-video_track_timescale", "90000", "-af", "volume=0.3", "-x264-params", "b-adapt=0")
	synctest.Test(t, func(t *testing.T) {
		withKey, owner := ownerOfAll(t)
		r, start := newRig(t, withKey), time.Now()
		primary := r.studio("cam")
		time.Sleep(time.Millisecond)
		standby := r.studio(".idle")
		var sending sync.WaitGroup
		sending.Go(func() { primary.play(show, 1, nil) })
		sending.Go(func() { standby.play(other, 1, nil) })
		time.Sleep(2550 * time.Millisecond)
		takeover := r.origin.Publish("cam", standby.broadcast)
		time.Sleep(4 * time.Second)
		takeover.Withdraw()
		sending.Wait()
		fixed := "/clip/cam" + r.call("GET", "/clip/cam?from=-1s").Header().Get("Location")
		live := r.save(fixed)
		primary.end()
		standby.end()
		time.Sleep(10 * time.Second)

		expect := func(target string, want ...aired) savedClip {
			t.Helper()
			c := r.save(target)
			if got := c.stretches(t, primary, standby); !slices.Equal(got, want) || c.next("") != "" {
				t.Errorf("%s has %v and the link %q, want %v in one file", target, got, c.next(""), want)
			}
			return c
		}
		before, during, after := aired{0, 0, 26}, aired{1, 2, 48}, aired{0, 6, 20}
		whole := expect("/clip/cam", before, during, after)
		expect("/clip/cam?from="+start.Add(5*time.Second).UTC().Format(time.RFC3339), aired{1, 4, 28}, after)
		backup := r.store.Runs("cam")[1]
		expect("/clip/cam?run="+backup.ID, during)
		expect("/clip/cam?off_air=1&run="+backup.ID+owner, aired{1, 0, 68})

		wait := r.loadSlowly("/clip/cam", 1)
		check(t, r.store.Delete(t.Context(), backup, "test"))
		if _, broken, _ := wait(); broken != 1 {
			t.Error("a download went on after its second run was deleted")
		}
		if expect("/clip/cam", before, after).Header().Get("ETag") == whole.Header().Get("ETag") {
			t.Error("the clip has kept its ETag")
		}

		time.Sleep(timeline.MaxBreak)
		tomorrow := r.studio("cam")
		tomorrow.play(show, 1, nil)
		tomorrow.end()
		after.frames-- // a range that grows is fixed at the start of its newest frame
		if !bytes.Equal(expect(fixed, after).Body.Bytes(), live.Body.Bytes()) {
			t.Errorf("%s has changed", fixed)
		}
		next := r.save("/clip/cam?from=" + start.UTC().Format(time.RFC3339)).next("/clip/cam")
		if got := r.save(next); !bytes.Equal(got.Body.Bytes(), r.save("/clip/cam").Body.Bytes()) {
			t.Errorf("%s is not the newest timeline", next)
		}
		if got := r.call("GET", fixed+"&run="+backup.ID); got.Code != http.StatusBadRequest {
			t.Errorf("the right to one run gives %d for a timeline", got.Code)
		}
	})
}
