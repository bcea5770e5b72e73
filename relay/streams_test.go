package relay

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/token"
)

// streamSite is a relay with the account tn_x.
type streamSite struct {
	*node
	t    *testing.T
	file *scopeFile
}

func newStreamSite(t *testing.T) streamSite {
	file := newScopeFile(t)
	return streamSite{start(t, withAgent(t, file, filepath.Join(t.TempDir(), "sessions.jsonl"))), t, file}
}

func (s streamSite) set(account token.Account) {
	s.file.write(s.t, map[string]token.Account{"tn_x": account})
	eventually(s.t, "the relay has the file", func() bool { return s.state(s.t).ScopeRev == s.file.now.Rev })
}

// tokenOf returns the id of the token that query makes.
func tokenOf(stream string) string {
	return "0123456789abcdef." + tokenid.WithShow(stream, tokenid.AllShows)
}

// query has a token to publish, watch and rewind a stream.
func (s streamSite) query(stream string) string {
	all, err := token.ParsePatterns([]string{stream + "/**", stream + "/**/.rewind/*"})
	if err != nil {
		s.t.Fatal(err)
	}
	jwt, err := s.file.key.Sign(token.Claims{Scope: token.Scope{Root: "tn_x", Publish: all, Subscribe: all}, ID: tokenOf(stream), Expires: time.Now().Add(time.Hour)})
	if err != nil {
		s.t.Fatal(err)
	}
	return "?jwt=" + jwt
}

func (s streamSite) join(stream string) *party {
	return dial(s.t, s.url("https", "/tn_x"+s.query(stream)))
}

func TestTokenOpensOnlyItsStream(t *testing.T) {
	s := newStreamSite(t)
	s.set(token.Account{Nested: []string{"show/backstage", "show/idle"}, Held: []string{"show/old"}})
	for name, stream := range map[string]string{
		"show": "show", "show/backstage2": "show", "show/backstage/cam": "show/backstage", "show/backstage/.rewind/r.hang": "show/backstage",
	} {
		write(t, s.join(stream).publish(t, name, "data"), 0, name)
	}
	eventually(t, "all are announced", func() bool { return s.origin.Len() == 4 })
	for _, c := range []struct {
		stream, name string
		status       int
	}{
		{"show", "show/backstage2", 200},
		{"show", "show/backstage/cam", 401},
		{"show", "show/backstage/.rewind/r.hang", 401},
		{"show", "show/old/.rewind/r.hang", 403},
		{"show/backstage", "show/backstage/cam", 200},
		{"show/backstage", "show/backstage/.rewind/r.hang", 200},
		{"show/backstage/.rewind", "show/backstage/.rewind/r.hang", 401},
	} {
		if status, _ := get(t, s.url("http", "/fetch/tn_x/"+c.name+"/data"+s.query(c.stream))); status != c.status {
			t.Errorf("%s with a token for %s: %d, want %d", c.name, c.stream, status, c.status)
		}
	}
	if _, list := get(t, s.url("http", "/announced/tn_x"+s.query("show"))); list != "show\nshow/backstage2" {
		t.Errorf("announced: %q", list)
	}
	for name, want := range map[string]error{"show/other": nil, "show/idle": moq.ErrUnroutable, "show/idle/cam": moq.ErrUnroutable} {
		if _, _, err := s.origin.Find("tn_x/"+name, moq.Reader{}); !errors.Is(err, want) {
			t.Errorf("asking the publisher of show for %s: %v, want %v", name, err, want)
		}
	}
}

func TestBoundariesApplyToOpenSessions(t *testing.T) {
	s := newStreamSite(t)
	publisher, viewer := s.join("show"), s.join("show")
	bystander := dial(t, s.url("https", "/tn_x/show/stage"+s.query("show")))
	write(t, publisher.publish(t, "show/backstage", "data"), 0, "a")
	expect(t, viewer.view(t, "show/backstage", "data"), 0, "a")

	s.set(token.Account{Nested: []string{"show/backstage"}})
	for _, p := range []*party{publisher, viewer} {
		if e := p.closedWith(t); e.Code != session.CodeNoError || e.Reason != "rights changed" {
			t.Errorf("closed with %v", e)
		}
	}
	viewer = s.join("show")
	write(t, s.join("show/backstage").publish(t, "show/backstage/cam", "data"), 0, "b")
	s.join("show/backstage").await(t, "show/backstage/cam")
	write(t, bystander.publish(t, "cam", "data"), 0, "c")
	expect(t, viewer.view(t, "show/stage/cam", "data"), 0, "c")

	s.set(token.Account{})
	expect(t, viewer.view(t, "show/backstage/cam", "data"), 0, "b")
}

func TestFetchEndsWithItsToken(t *testing.T) {
	for name, end := range map[string]func(streamSite){
		"kicked":     func(s streamSite) { s.set(token.Account{Closed: map[string]int64{tokenOf("show"): 1 << 40}}) },
		"admin port": func(s streamSite) { s.ops.CloseTokens([]string{tokenOf("show")}) },
		"nested":     func(s streamSite) { s.set(token.Account{Nested: []string{"show/cam"}}) },
		"restored":   func(s streamSite) { s.file.now.Restored = &token.Restore{At: 1 << 40}; s.set(token.Account{}) },
		"exact":      func(s streamSite) { s.set(token.Account{Exact: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newStreamSite(t)
			group, err := s.join("show/cam").publish(t, "show/cam", "data").Group(0)
			if err != nil || group.WriteFrame(moq.Frame{Payload: []byte("a")}) != nil {
				t.Fatal("no frame: ", err)
			}
			client := http.Client{Transport: webClient.Transport, Timeout: patience}
			res, err := client.Get(s.url("http", "/fetch/tn_x/show/cam/data"+s.query("show")))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = res.Body.Close() }()
			end(s)
			if _, err := io.ReadAll(res.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("the response ended with %v, want it cut", err)
			}
		})
	}
}
