package server

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

// fleetServer starts a service with the scope file of the account tn. prefix returns "t/TOKEN" for the stream with a letter.
func (w *world) fleetServer() (s *Service, prefix func(stream string, life time.Duration) string) {
	key, file := must(token.GenerateKey("ES256", "k", nil)), filepath.Join(w.TempDir(), "scope.json")
	scopes := token.ScopeFile{Rev: 1, Keys: []*token.Key{key}, Scopes: map[string]token.Account{"tn": {}}}
	must(0, os.WriteFile(file, must(scopes.Encode()), 0o600))
	s = w.server()
	synctest.Wait() // so that it does not watch the file, which takes real time
	s.gate = must(httpgate.New(w.ctx, httpgate.Auth{ScopeFile: file, Public: []string{"tn/**"}}, httpgate.SessionLog{}, slog.New(slog.DiscardHandler)))
	return s, func(stream string, life time.Duration) string {
		return "t/" + must(key.Sign(token.Claims{
			Scope: token.Scope{Root: "tn", Subscribe: must(token.ParsePatterns([]string{"cam/**"}))},
			ID:    tokenid.New(strings.Repeat(stream, tokenid.StreamLength), "x"), Expires: time.Now().Add(life),
		}))
	}
}

// served demands that the server has files, or has none of them, and that it tells a CDN the same.
func (w *world) served(s *Service, want bool, folder string, files ...string) {
	w.Helper()
	status, verdict := http.StatusNotFound, http.StatusForbidden
	if want {
		status, verdict = http.StatusOK, http.StatusNoContent
	}
	for _, file := range files {
		w.want(s, folder+file, status)
		w.want(s, verifyPath, verdict, originalHeader, folder+file)
	}
}

func TestWithdrawnRecordingIsNotServed(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.encoder().slow(), w.server()
		announcement := w.origin.Publish(replay.Path("cam", "r"), w.relay(e.b, archived(map[string]any{"run": "r", "ended": true})))
		e.list()
		e.play(6 * time.Second)
		e.close()
		init := w.playlist(s, "/cam/.rewind/r/video/media.m3u8").Segments[0].Map
		files := []string{"r/video/1.m4s", "r/video/" + init, "r/video/media.m3u8", "r/index.m3u8", "index.m3u8"}
		w.served(s, true, "/cam/.rewind/", files...)
		announcement.Withdraw()
		w.served(s, false, "/cam/.rewind/", files...)
	})
}

func TestSuccessorGetsNothingOfAStream(t *testing.T) {
	for _, c := range []struct {
		name            string
		ends, withToken bool
	}{{"ended", true, true}, {"cut off", false, true}, {"read without a token", true, false}} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, func(w *world) {
				s, prefix := w.fleetServer()
				first, second := "tn/cam", prefix("b", time.Hour)+"/tn/cam"
				if c.withToken {
					first = prefix("a", time.Hour) + "/tn/cam"
				}
				e := w.encoder().slow()
				announcement := w.origin.Publish("tn/cam", e.b)
				e.list()
				e.play(6 * time.Second)
				folder, files := w.folder(s, first), []string{"1.m4s", "1.0.m4s", "media.m3u8"}
				if c.ends {
					e.close()
					time.Sleep(3 * time.Second)
				}
				announcement.Withdraw()
				e.b.Close(moq.ErrClosed)
				w.served(s, false, "/"+second, "/index.m3u8")
				w.served(s, false, strings.Replace(folder, first, second, 1), files...)
				w.publish("tn/cam").slow().play(6 * time.Second)
				w.served(s, true, w.folder(s, second), files...)
				w.served(s, false, strings.Replace(folder, first, second, 1), files...)
				w.served(s, true, folder, files...)
			})
		})
	}
}

func TestLastWindowIsDeletedWithItsRecording(t *testing.T) {
	for name, end := range map[string]func(*encoder){"ended": (*encoder).close, "cut off": func(e *encoder) { e.b.Close(moq.ErrClosed) }} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				e, s := w.encoder().slow(), w.server()
				live := w.origin.Publish("cam", e.b)
				e.list()
				e.play(6 * time.Second)
				folder := w.folder(s, "cam")
				recorded := w.origin.Publish(replay.Path("cam", strings.Split(folder, "/")[2]), moq.NewBroadcast(w.origin.Cache(), nil))
				end(e)
				live.Withdraw()
				time.Sleep(3 * time.Second)
				w.served(s, true, folder, "1.m4s", "media.m3u8")
				recorded.Withdraw()
				w.served(s, false, folder, "1.m4s", "media.m3u8")
			})
		})
	}
}

// A CDN keeps segments for longer than a viewer without the right to rewind may have them.
func TestVerifyingAnOldSegment(t *testing.T) {
	simulate(t, func(w *world) {
		e, s := w.publish("cam").slow(), w.server()
		e.play(6 * time.Second)
		folder := w.folder(s, "cam")
		e.play(36 * time.Second)
		w.served(s, false, folder, "1.m4s", "1.0.m4s")
		w.served(s, true, folder, "13.m4s", "19.m4s")
	})
}

func TestBlockingRequestOutlivesItsToken(t *testing.T) {
	simulate(t, func(w *world) {
		s, prefix := w.fleetServer()
		e := w.publish("tn/cam")
		e.keyInterval = func() time.Duration { return 8 * time.Second }
		e.play(9 * time.Second)
		w.work.Go(func() { e.play(20 * time.Second) })
		folder := w.folder(s, prefix("a", time.Second)+"/tn/cam")
		w.want(s, folder+"media.m3u8?_HLS_msn=3", http.StatusUnauthorized)
	})
}
