package server

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// restarting is a server with a resume_file, behind a front that holds its requests while it restarts.
type restarting struct {
	*world
	file    string
	current atomic.Pointer[Service]
	stop    func()
	bodies  sync.Map
}

func (w *world) restarting() *restarting {
	r := &restarting{world: w, file: filepath.Join(w.TempDir(), "resume")}
	r.start()
	return r
}

func (r *restarting) start() {
	s, stop := r.startServer(r.origin, func(c *Config) { c.ResumeFile = r.file })
	r.current.Store(s)
	r.stop = stop
}

// restart calls meanwhile while the server is down.
func (r *restarting) restart(meanwhile func()) {
	r.current.Store(nil)
	r.stop()
	meanwhile()
	r.start()
}

func briefly() { time.Sleep(ms(400)) }

// get demands that a media URL has the same bytes at each process.
func (r *restarting) get(ctx context.Context, url string) (int, []byte) {
	for ; ctx.Err() == nil; time.Sleep(ms(10)) {
		if s := r.current.Load(); s != nil {
			if status, body := r.sameBytes(s, &r.bodies)(ctx, url); status != http.StatusServiceUnavailable || r.current.Load() == s {
				return status, body
			}
		}
	}
	return 0, nil
}

// Transcoded playlists keep the rules of HLS across restarts at any point of a segment, and go on with the transcoder's frames.
func TestRestartContinuesTranscodedRenditions(t *testing.T) {
	for _, into := range []time.Duration{ms(50), ms(450), ms(1250), ms(1950)} {
		for _, upgrade := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v into a segment, new transcoder %t", into, upgrade), func(t *testing.T) {
				testtool.SlowUnless(t, into == ms(1250))
				simulate(t, func(w *world) {
					e, r := w.marked('a'), w.restarting()
					e.air(path{})
					k := e.transcode("first")
					e.playAndClose(30 * time.Second)
					wait := w.watch(&hlscheck.Viewer{Get: r.get, LongFrames: true}, index)
					time.Sleep(16*time.Second + into)
					r.restart(func() {
						if briefly(); upgrade {
							k.kill()
						}
					})
					r.restart(briefly)
					if upgrade {
						e.transcode("second")
					}
					all := wait()
					w.expectAligned(all[1], all[3], 0)
					for _, s := range all[3].Segments[10:] {
						if s.Encoding() == "" {
							t.Errorf("the source stands in for segment %d", s.Sequence)
						}
					}
				})
			})
		}
	}
}

// Without an archive, only the server knows how it has numbered a takeover, and only it has the last segments before that.
func TestRestartContinuesAnUnrecordedStream(t *testing.T) {
	simulate(t, func(w *world) {
		first, second, third, r := w.marked('a'), w.marked('b'), w.marked('c'), w.restarting()
		off := first.air(path{})
		for _, e := range []*encoder{first, second, third} {
			e.playAndClose(24 * time.Second)
		}
		seen := w.programme(r.get, index)
		time.Sleep(ms(7250))
		off()
		off = second.air(path{})
		time.Sleep(4 * time.Second)
		r.restart(briefly)
		time.Sleep(3 * time.Second)
		r.restart(func() { // the publisher changes unseen
			off()
			third.air(path{})
		})
		w.expect("the live playlist", seen(), "[a0-72 b60-146 c140-239]")
	})
}

// An index that the server writes itself is a run of its own, which the next process cannot repeat.
func TestRestartContinuesAnOwnIndex(t *testing.T) {
	simulate(t, func(w *world) {
		e, r := w.marked('a'), w.restarting()
		e.air(path{catalog: foreign})
		e.playAndClose(20 * time.Second)
		wait := w.watch(&hlscheck.Viewer{Get: r.get}, index)
		time.Sleep(ms(9250))
		r.restart(briefly)
		for _, seen := range wait() {
			if len(seen.Segments) < 10 || seen.Gaps() > 0 {
				t.Errorf("%s has %d segments and %v s of gaps", seen.URL, len(seen.Segments), seen.Gaps())
			}
		}
	})
}

// A date range must stay while it maps to a segment, also one that the new process cannot read again.
func TestRestartKeepsDateRanges(t *testing.T) {
	simulate(t, func(w *world) {
		e, r := w.marked('a'), w.restarting()
		e.send(e.b, events.Track, events.EventType, 20*time.Second, planned{2 * time.Second, 3 * time.Second, event("early", time.Second)})
		off := e.air(withEvents())
		e.playAndClose(20 * time.Second)
		wait := w.watch(&hlscheck.Viewer{Get: r.get}, index)
		time.Sleep(ms(7250))
		r.restart(briefly)
		time.Sleep(time.Second)
		r.restart(off)
		for _, seen := range wait() {
			if n := len(seen.Playlist.DateRanges); n != 1 {
				t.Errorf("%s ends with %d date ranges, want 1", seen.URL, n)
			}
		}
	})
}

// A file that is too old or damaged is deleted, and the server begins anew.
func TestUnusableResumeFile(t *testing.T) {
	for name, spoil := range map[string]func(file string){
		"old":       func(string) { time.Sleep(11 * time.Second) },
		"cut short": func(file string) { must(0, os.Truncate(file, 1000)) },
		"text":      func(file string) { must(0, os.WriteFile(file, []byte("#EXTM3U\n"), 0o600)) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				e, r := w.marked('a'), w.restarting()
				e.air(path{})
				e.playAndClose(20 * time.Second)
				time.Sleep(5 * time.Second)
				url := w.videoURL(r.current.Load(), "cam")
				r.restart(func() {
					must(os.Stat(r.file))
					spoil(r.file)
				})
				s := r.current.Load()
				if _, err := os.Stat(r.file); err == nil || len(s.all()) > 0 {
					t.Errorf("%d streams are resumed; the file: %v", len(s.all()), err)
				}
				w.demand(s, w.listedFiles(s, url))
			})
		})
	}
}

// The server of the next release has to read the file of this one. With -rewrite the test records it, which is only right
// together with a new number of the format.
func TestStoredResumeFile(t *testing.T) {
	const stored, listed = "testdata/resume-1.gz", "testdata/resume-1.txt"
	if golden.Rewrite() {
		simulate(t, func(w *world) { w.recordResumeFile(stored, listed) })
	}
	simulate(t, func(w *world) {
		file := filepath.Join(t.TempDir(), "resume")
		must(0, os.WriteFile(file, golden.Gunzip(t, stored), 0o600))
		s := w.serverAt(moq.NewOrigin(2, moq.NewCache(0)), func(c *Config) { c.ResumeFile = file })
		for _, entry := range strings.Split(strings.TrimSuffix(golden.Read(t, listed), "\n\n"), "\n\n") {
			url, text, _ := strings.Cut(entry, "\n")
			before, now := must(hlscheck.Parse(text+"\n")), w.playlist(s, url)
			if wrong := now.CheckAfter(before); len(wrong) > 0 || now.Reload() != before.Reload() {
				t.Errorf("%s: %q; it is at %s, want %s", url, wrong, now.Reload(), before.Reload())
			}
			w.demand(s, append(filesIn(url, now), partsIn(url, now.Segments...)...))
		}
	})
}

// recordResumeFile writes the file of a transcoded stream after a takeover, and its playlists, each after its URL.
func (w *world) recordResumeFile(stored, listed string) {
	first, second, r := w.marked('a'), w.marked('b'), w.restarting()
	off := first.air(path{})
	first.playAndClose(8 * time.Second)
	second.playAndClose(8 * time.Second)
	time.Sleep(ms(2500))
	s := r.current.Load()
	folder := w.folder(s, "cam")
	off()
	second.air(path{})
	second.transcode("first")
	var playlists, packed bytes.Buffer
	for range 2 { // the first requests start the transcoder
		time.Sleep(ms(1700))
		playlists.Reset()
		for _, name := range []string{"video", "90p", "aac"} {
			url := hlscheck.Resolve(folder, "../"+name+"/media.m3u8")
			fmt.Fprintf(&playlists, "%s\n%s\n", url, w.want(s, url, http.StatusOK).Body)
		}
	}
	r.stop()
	packer := gzip.NewWriter(&packed)
	must(packer.Write(must(os.ReadFile(r.file))))
	must(0, packer.Close())
	must(0, os.WriteFile(stored, packed.Bytes(), 0o644))
	must(0, os.WriteFile(listed, playlists.Bytes(), 0o644))
}
