package server

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/token"
)

const (
	grantedStream = "st_0123456789abcdef"
	grantedCam    = "tn_x/cam"
)

// issuer signs tokens and writes the scope file, as the control API does. Make it outside a bubble, since its gate watches that file.
type issuer struct {
	t      *testing.T
	key    *token.Key
	file   string
	rev    uint64
	gate   *httpgate.Gate
	loaded chan uint64
}

func newIssuer(t *testing.T) *issuer {
	key, err := token.GenerateKey("ES256", "api", nil)
	check(t, err)
	i := &issuer{t: t, key: key, file: filepath.Join(t.TempDir(), "scopes.json"), loaded: make(chan uint64, 100)}
	i.write(token.Account{})
	i.gate, err = httpgate.New(t.Context(), httpgate.Auth{ScopeFile: i.file}, httpgate.SessionLog{}, slog.New(slog.DiscardHandler))
	check(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { i.gate.Run(t.Context()) })
	running.Go(func() { i.gate.FollowScopes(t.Context(), func(_, file *token.ScopeFile) { i.loaded <- file.Rev }) })
	return i
}

// rig starts an archive that accepts only the issuer's tokens.
func (i *issuer) rig(t *testing.T) *rig {
	r := newRig(t)
	r.gate = i.gate
	return r
}

func (i *issuer) write(account token.Account) {
	i.rev++
	content, err := (&token.ScopeFile{Rev: i.rev, Keys: []*token.Key{i.key}, Scopes: map[string]token.Account{"tn_x": account}}).Encode()
	check(i.t, err)
	check(i.t, os.WriteFile(i.file, content, 0o600))
}

// tell returns once the gate has the new facts. A bubble's clock stands still meanwhile.
func (i *issuer) tell(account token.Account) {
	i.write(account)
	for rev := range i.loaded {
		if rev == i.rev {
			return
		}
	}
}

func (i *issuer) sign(random string, patterns ...string) string {
	subscribe, err := token.ParsePatterns(patterns)
	check(i.t, err)
	jwt, err := i.key.Sign(token.Claims{
		Scope: token.Scope{Root: "tn_x", Subscribe: subscribe}, ID: tokenid.New(grantedStream, random), IssuedAt: time.Now(), Expires: time.Now().Add(time.Hour),
	})
	check(i.t, err)
	return jwt
}

// clip returns the token of a clip with the name of a run or a range.
func (i *issuer) clip(random, segment string) string {
	return i.sign(tokenid.ForClip(random), replay.Prefix("cam")+"/"+segment)
}

func offset(seconds time.Duration) position.Position {
	return position.Position{Set: true, Offset: seconds * time.Second}
}

// get asks for a clip, and follows a redirect.
func (r *rig) get(query string) *httptest.ResponseRecorder {
	got := r.call("GET", "/clip/"+grantedCam+query)
	if got.Code == http.StatusTemporaryRedirect {
		return r.get(got.Header().Get("Location"))
	}
	return got
}

// expectFiles demands that the list, the ZIP file and the first file for a query have the seconds between some bounds and no others.
func (r *rig) expectFiles(query string, bounds ...float64) {
	r.t.Helper()
	var list apitypes.ClipFiles
	if got := r.get(query + "&list=1"); json.Unmarshal(got.Body.Bytes(), &list) != nil || len(list.Files) != len(bounds)-1 {
		r.t.Fatalf("%.60s: want the files %v, got %d %s", query, bounds, got.Code, got.Body)
	}
	all := r.get(query + "&download=1").Body.Bytes()
	zipped, err := zip.NewReader(bytes.NewReader(all), int64(len(all)))
	if err != nil || len(zipped.File) != len(list.Files) {
		r.t.Fatalf("%.60s: the ZIP file has not the files of the list: %v", query, err)
	}
	for n, f := range list.Files {
		if math.Abs(f.From-bounds[n]) > 0.3 || math.Abs(f.To-bounds[n+1]) > 0.3 {
			r.t.Errorf("%.60s: file %d is from %v to %v, want %v", query, n, f.From, f.To, bounds)
		}
		for _, size := range []int{r.get(f.URL).Body.Len(), r.get(f.Download).Body.Len(), int(zipped.File[n].UncompressedSize64)} {
			if int64(size) != f.Bytes {
				r.t.Errorf("%.60s: file %d has %d bytes, and %d in the list", query, n, size, f.Bytes)
			}
		}
	}
	if size := r.get(query + "&download=file").Body.Len(); int64(size) != list.Files[0].Bytes {
		r.t.Errorf("%.60s: the first file has %d bytes, and %d in the list", query, size, list.Files[0].Bytes)
	}
}

// The format changes every 8 s. The links are made after 12 s, and used while the show goes on and after the next one.
func TestEveryDownloadKeepsToTheSpanOfItsToken(t *testing.T) {
	small, large := newFilm(t, "64x36"), newFilm(t, "96x54")
	api := newIssuer(t)
	synctest.Test(t, func(t *testing.T) {
		r := api.rig(t)
		show, made := r.studio(grantedCam), position.Position{Set: true, Date: time.Now().Add(12 * time.Second)}
		for _, f := range []*film{small, large, small} {
			show.play(f, 1, nil)
		}
		run := r.store.Run(grantedCam, "")
		expect := func() {
			t.Helper()
			for from, span := range map[float64]position.Range{4: {From: offset(4), To: offset(12)}, 0: {To: made}} {
				for _, more := range []string{"", "&from=0&to=100", "&later=1", "&from=2000-01-01T00:00:00Z&later=1"} {
					r.expectFiles("?run="+run.ID+more+"&jwt="+api.clip("x", span.Segment(run.ID)), from, 8, 12)
					r.expectFiles("?timeline="+run.TimelineID()+more+"&jwt="+api.clip("x", span.TimelineSegment(run.TimelineID())), from, 8, 12)
				}
			}
		}
		expect()
		show.end()
		time.Sleep(2 * time.Minute)
		next := r.studio(grantedCam)
		next.play(small, 1, nil)
		next.end()
		expect()
		whole := "&jwt=" + api.clip("x", position.Range{}.TimelineSegment(run.TimelineID()))
		r.expectFiles("?later=1&timeline="+run.TimelineID()+whole, 0, 8, 16, 24)
		for _, query := range []string{"?list=1", "?download=1&from=2000-01-01T00:00:00Z", "?list=1&run=" + r.store.Run(grantedCam, "").ID} {
			if got := r.get(query + whole); got.Code != http.StatusUnauthorized {
				t.Errorf("%s: %d", query, got.Code)
			}
		}
	})
}

// The standby takes over after 12 s. Its format changes after 16.
func TestFilesOfAStandby(t *testing.T) {
	small, large := newFilm(t, "64x36"), newFilm(t, "96x54")
	api := newIssuer(t)
	synctest.Test(t, func(t *testing.T) {
		r := api.rig(t)
		primary, standby := r.studio(grantedCam), r.studio(".idle")
		var sending sync.WaitGroup
		sending.Go(func() { primary.play(large, 2, nil) })
		sending.Go(func() {
			standby.play(large, 2, nil)
			standby.play(small, 1, nil)
		})
		time.Sleep(12_500 * time.Millisecond)
		r.origin.Publish(grantedCam, standby.broadcast)
		sending.Wait()
		standby.end()
		time.Sleep(10 * time.Second)

		id := r.store.Runs(grantedCam)[1].ID
		for _, segment := range []string{id + ".hang", position.Range{To: offset(100)}.Segment(id)} {
			viewer, owner := "?run="+id+"&jwt="+api.clip("x", segment), "?run="+id+"&jwt="+api.clip(tokenid.WithOffAir("x"), segment)
			r.expectFiles(viewer+"&from=0", 12, 16, 24)
			r.expectFiles(owner+"&off_air=1", 0, 16, 24)
			for _, form := range []string{"&list=1", "&download=1", "&download=file"} {
				if got := r.get(viewer + "&off_air=1" + form); got.Code != http.StatusForbidden {
					t.Errorf("%s with off_air, for a token without it: %d", form, got.Code)
				}
			}
		}
	})
}

// A ZIP file has two shows. While the first is sent, its token is withdrawn or loses the second.
func TestZIPEndsWithItsToken(t *testing.T) {
	film := newFilm(t, "64x36")
	for _, change := range []string{"none", "withdrawn", "narrowed"} {
		api := newIssuer(t)
		synctest.Test(t, func(t *testing.T) {
			r := api.rig(t)
			facts := token.Stream{Rewind: true, Aired: make(map[string]int64)}
			var last string
			for range 2 {
				show := r.studio(grantedCam)
				show.play(film, 3, nil)
				show.end()
				last = replay.RecordingID(grantedCam, r.store.Run(grantedCam, "").ID)
				facts.Aired[last] = 0
				time.Sleep(2 * time.Minute)
			}
			account := token.Account{Streams: map[string]token.Stream{grantedStream: facts}}
			api.tell(account)

			client, aborted := slowClient{httptest.NewRecorder()}, make(chan bool)
			target := "/clip/" + grantedCam + "?download=1&from=2000-01-01T00:00:00Z&jwt=" + api.sign("x", "cam/**", "cam/**/.rewind/*")
			go func() {
				defer func() { aborted <- recover() != nil }()
				r.publicHandler().ServeHTTP(client, httptest.NewRequest("GET", target, nil))
			}()
			synctest.Wait()
			switch change {
			case "withdrawn":
				account.Closed = map[string]int64{tokenid.New(grantedStream, "x"): math.MaxInt32}
			case "narrowed":
				delete(facts.Aired, last)
			}
			api.tell(account)
			if broke, hasSecond := <-aborted, strings.Contains(client.Body.String(), "002-cam"); broke == hasSecond || hasSecond != (change == "none") {
				t.Errorf("%s: status %d, broke off: %t, has the second show: %t", change, client.Code, broke, hasSecond)
			}
		})
	}
}
