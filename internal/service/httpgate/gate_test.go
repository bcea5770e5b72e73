package httpgate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// fixture is a running gate with a scope file for the account tn_x, and a public folder.
type fixture struct {
	*testing.T
	*Gate
	key         *token.Key
	scopes, log string
	stop        func()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func start(t *testing.T) *fixture {
	dir := t.TempDir()
	f := &fixture{T: t, key: must(token.GenerateKey("ES256", "k", nil)), scopes: filepath.Join(dir, "scope.json"), log: filepath.Join(dir, "log")}
	f.accounts(1, map[string]token.Account{"tn_x": {}})
	f.Gate = must(New(t.Context(), Auth{ScopeFile: f.scopes, Public: []string{"anon/**"}}, SessionLog{File: f.log}, slog.New(slog.DiscardHandler)))
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { f.Gate.Run(ctx) })
	f.stop = func() { cancel(); running.Wait() }
	t.Cleanup(f.stop)
	return f
}

func (f *fixture) accounts(rev uint64, scopes map[string]token.Account) {
	content := must((&token.ScopeFile{Rev: rev, Keys: []*token.Key{f.key}, Scopes: scopes}).Encode())
	if err := errors.Join(os.WriteFile(f.scopes+".new", content, 0o600), os.Rename(f.scopes+".new", f.scopes)); err != nil {
		f.Fatal(err)
	}
}

// await waits until the gate has read a revision of the scope file.
func (f *fixture) await(rev uint64) {
	testproc.Eventually(f.T, "the scope file is read", func() error {
		if got := f.Gate.scopes.Get().Rev; got != rev {
			return fmt.Errorf("revision %d, want %d", got, rev)
		}
		return nil
	})
}

func (f *fixture) sign(id string, life time.Duration, patterns ...string) string {
	scope := token.Scope{Root: "tn_x", Subscribe: must(token.ParsePatterns(patterns))}
	return must(f.key.Sign(token.Claims{Scope: scope, ID: id, Subject: "vw_1", Expires: time.Now().Add(life)}))
}

func (f *fixture) allows(jwt, path string) bool {
	_, err := f.Watch(f.Context(), jwt, path)
	return err == nil
}

func TestRights(t *testing.T) {
	f := start(t)
	watch, rewind := f.sign("a", time.Hour, "cam/**"), f.sign("b", time.Hour, "cam/.rewind/*")
	for _, c := range []struct {
		name, jwt, path string
		want            bool
	}{
		{"its broadcast", watch, "tn_x/cam", true},
		{"another broadcast", watch, "tn_x/door", false},
		{"a parent", watch, "tn_x", false},
		{"a replay without the right", watch, "tn_x/cam/.rewind/r.hang", false},
		{"a replay", rewind, "tn_x/cam/.rewind/r.hang", true},
		{"live with only the right to rewind", rewind, "tn_x/cam", false},
		{"expired", f.sign("c", -time.Hour, "**"), "tn_x/cam", false},
		{"public", "", "anon/cam", true},
		{"a replay of what is public", "", "anon/cam/.rewind/r.hang", false},
		{"no token", "", "tn_x/cam", false},
	} {
		for range 2 { // the second answer comes from the cache
			if got := f.allows(c.jwt, c.path); got != c.want {
				t.Errorf("%s: allowed = %t", c.name, got)
			}
		}
	}
	one := f.sign("d", time.Hour, "cam/.rewind/r.hang")
	if _, err := f.Rewind(t.Context(), one, "tn_x/cam", ""); err == nil {
		t.Error("a token for one run may read all")
	}
	grant, err := f.Rewind(t.Context(), rewind, "tn_x/cam", "")
	if err != nil || f.Holds(grant.Expires, grant) {
		t.Errorf("error %v, or the grant outlives its token", err)
	}
}

// TestRevoked: the scope file overrules the cache.
func TestRevoked(t *testing.T) {
	f := start(t)
	kicked, other := f.sign("a", time.Hour, "**"), f.sign("b", time.Hour, "**")
	grant := must(f.Watch(t.Context(), kicked, "tn_x/cam"))
	f.accounts(2, map[string]token.Account{"tn_x": {Closed: map[string]int64{"a": time.Now().Unix() + 3600}}})
	f.await(2)
	if f.Holds(time.Now(), grant) {
		t.Error("the grant of a closed token holds")
	}
	_, err := f.Watch(t.Context(), kicked, "tn_x/cam")
	if err == nil || !f.allows(other, "tn_x/cam") {
		t.Fatalf("the closed token gets %v, or the other is refused", err)
	}
	w := httptest.NewRecorder()
	if f.Refuse(w, err); w.Code != http.StatusUnauthorized || w.Header().Get("Cache-Control") != "no-store" || w.Body.String() != "token-closed\n" {
		t.Errorf("refusal: %d %v %q", w.Code, w.Header(), w.Body)
	}
	f.accounts(3, nil)
	f.await(3)
	if f.allows(other, "tn_x/cam") {
		t.Error("a suspended account is served")
	}
}

// TestMetering: the responses to one token are one record, with the bytes of their bodies.
// The token of a clip covers only its own range, so services that fail to read it as a clip's go on to ask about other paths.
func TestClipClosedWithEarlierTokensIsRefusedAsClosed(t *testing.T) {
	const stream = "st_0123456789abcdef"
	f, issued := start(t), time.Now().Add(-time.Minute)
	f.accounts(2, map[string]token.Account{"tn_x": {Streams: map[string]token.Stream{stream: {ClosedUntil: issued.Unix()}}}})
	f.await(2)
	for _, segment := range []string{"r.hang", position.Range{To: position.Position{Set: true, Offset: time.Second}}.Segment("r"), position.Range{}.TimelineSegment("show")} {
		scope := token.Scope{Root: "tn_x", Subscribe: must(token.ParsePatterns([]string{"cam/.rewind/" + segment}))}
		jwt := must(f.key.Sign(token.Claims{Scope: scope, ID: tokenid.New(stream, tokenid.ForClip("a")), Subject: "clip", IssuedAt: issued, Expires: issued.Add(time.Hour)}))
		for _, run := range []string{"r", ""} {
			_, atArchive := f.Recordings(t.Context(), jwt, "tn_x/cam", run)
			_, atHLS := f.Rewind(t.Context(), jwt, "tn_x/cam", run)
			for _, err := range []error{atArchive, atHLS} {
				if no, ok := errors.AsType[*auth.Refusal](err); !ok || no.Code != string(token.Closed) {
					t.Errorf("%s, run %q: %v", segment, run, err)
				}
			}
		}
	}
}

func TestMetering(t *testing.T) {
	f := start(t)
	grant := must(f.Watch(t.Context(), f.sign("a", time.Hour, "**"), "tn_x/cam"))
	for _, method := range []string{"GET", "HEAD", "GET"} {
		w := f.Meter(httptest.NewRecorder(), httptest.NewRequest(method, "/", nil), grant)
		must(w.Write(make([]byte, 100)))
		must(w.Write(make([]byte, 11)))
		w.End()
	}
	f.stop()
	var r sessionlog.Record
	if err := json.Unmarshal(must(os.ReadFile(f.log)), &r); err != nil {
		t.Fatal(err)
	}
	if r.SentBytes != 222 || r.Scope != "tn_x" || r.TokenID != "a" || r.Subject != "vw_1" || r.Kind != sessionlog.Viewer || r.Address != "" {
		t.Errorf("record %+v", r)
	}
	if open, _, err := sessionlog.ReadOpen(f.log); len(open) > 0 || err != nil {
		t.Errorf("still open, and so billed again as crashed: %v, %v", open, err)
	}
}

func TestSettings(t *testing.T) {
	if found := (Auth{Key: "a", KeyDir: "b"}).Validate(); len(found) == 0 {
		t.Error("key and key_dir are accepted together")
	}
	if found := (Auth{ScopeFile: filepath.Join(t.TempDir(), "none")}).CheckFiles(t.Context()); !strings.Contains(found.Error(), "auth.scope_file") {
		t.Errorf("a missing scope file: %q", found.Error())
	}
	g := must(New(t.Context(), Auth{}, SessionLog{}, slog.New(slog.DiscardHandler)))
	if _, err := g.Watch(t.Context(), "", "cam"); !errors.As(err, new(*auth.Refusal)) {
		t.Errorf("without settings: %v", err)
	}
}
