package relay

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// scopeFile is a scope file with the key that signs its tokens.
type scopeFile struct {
	name string
	key  *token.Key
	now  token.ScopeFile
}

func newScopeFile(t *testing.T) *scopeFile {
	t.Helper()
	k, err := token.GenerateKey("ES256", "fleet", nil)
	if err != nil {
		t.Fatal(err)
	}
	f := &scopeFile{name: filepath.Join(t.TempDir(), "scope.json"), key: k, now: token.ScopeFile{Keys: []*token.Key{k}}}
	f.write(t, map[string]token.Account{"tn_x": {}})
	return f
}

// write replaces the file, as the agent does.
func (f *scopeFile) write(t *testing.T, scopes map[string]token.Account) {
	t.Helper()
	f.now.Rev++
	f.now.Scopes = scopes
	data, err := f.now.Encode()
	if err == nil {
		err = os.WriteFile(f.name+".new", data, 0o600)
	}
	if err == nil {
		err = os.Rename(f.name+".new", f.name)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// query is a token to subscribe below root, and with the id "pub" to publish as well.
func (f *scopeFile) query(t *testing.T, root, id string) string {
	t.Helper()
	scope := token.Scope{Root: root, Subscribe: token.Patterns{token.Everything}}
	if id == "pub" {
		scope.Publish = scope.Subscribe
	}
	signed, err := f.key.Sign(token.Claims{Scope: scope, ID: id, Subject: "seat of " + id, Expires: time.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	return "?jwt=" + signed
}

const adminKey = "0123456789abcdef"

// withAgent gives the relay all that the agent beside it works with.
func withAgent(t *testing.T, scopes *scopeFile, sessions string) edit {
	key := filepath.Join(t.TempDir(), "admin.key")
	if err := os.WriteFile(key, []byte(adminKey+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(c *conf.Relay) {
		c.Auth = conf.Auth{ScopeFile: scopes.name}
		c.Admin = conf.Admin{Listen: "127.0.0.1:0", KeyFile: key}
		c.SessionLog.File = sessions
	}
}

func (n *node) agent() *admin.Client {
	return &admin.Client{URL: "http://" + n.Addrs()["admin"].String(), Key: func() string { return adminKey }, HTTP: webClient}
}

func (n *node) state(t *testing.T) admin.State {
	t.Helper()
	s, err := n.agent().State(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAdminState(t *testing.T) {
	scopes := newScopeFile(t)
	n := start(t, withAgent(t, scopes, ""), func(c *conf.Relay) { c.Cluster.Node = "https://EDGE.example:443" })
	publisher := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "pub")))
	track := publisher.publish(t, "cam", "video")
	viewer := dial(t, n.url("https", "/tn_x"+scopes.query(t, "tn_x", "view")))
	dial(t, n.url("ws", "/tn_x"+scopes.query(t, "tn_x", "view"))) // the same token again
	sub := viewer.view(t, "cam", "video")
	write(t, track, 0, "hello")
	expect(t, sub, 0, "hello")
	eventually(t, "all sessions are counted", func() bool { return n.state(t).Sessions == 3 })
	eventually(t, "the frame is counted", func() bool { return n.state(t).SentBytes > 0 })
	s := n.state(t)
	if s.Viewers != 2 || len(s.Publishers) != 1 || s.Publishers["tn_x"] != 1 || strings.Join(s.Live, " ") != "pub view" ||
		s.ScopeRev != 1 || s.RelayID == "" || s.Node != "https://edge.example/" || s.Version != conf.Build || time.Since(s.Started) > time.Hour {
		t.Errorf("state %+v", s)
	}
	if closed, err := n.agent().CloseTokens(bounded(t), []string{"view", "nobody's", ""}); err != nil || closed != 2 {
		t.Errorf("CloseTokens = %d, %v", closed, err)
	}
	if e := viewer.closedWith(t); e.Code != session.CodeUnauthorized || e.Reason != "token-closed" {
		t.Errorf("the viewer was closed with %v", e)
	}
	eventually(t, "the publisher alone is left", func() bool { return strings.Join(n.state(t).Live, " ") == "pub" })
	if s := n.state(t); s.CertSHA256 != n.certs.SHA256() || s.Certificate != "" || s.Refuses != "" || *s.Links != 0 {
		t.Errorf("a relay that can serve: %+v", s)
	}
	if err := n.agent().Cordon(bounded(t), true); err != nil || !n.state(t).Admission.Cordoned || n.state(t).Refuses == "" {
		t.Errorf("Cordon = %v, %+v", err, n.state(t).Admission)
	}
	if e := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "late"))).closedWith(t); e.Code != appCode(503) {
		t.Errorf("under a cordon a viewer is closed with %v", e)
	}
}

// A relay says why it lacks a link that it should have, without the token in the URL.
func TestAdminTrouble(t *testing.T) {
	testtool.Slow(t)
	api := httptest.NewServer(http.NotFoundHandler())
	defer api.Close()
	for want, settings := range map[string]edit{
		"no link to moqt://127.0.0.1:1": func(c *conf.Relay) { c.Cluster.Connect = conf.Peers{{URL: "moqt://127.0.0.1:1/?jwt=hunter2"}} },
		"no list of peers: ":            func(c *conf.Relay) { c.Cluster.ConnectAPI = api.URL + "/?token=hunter2" },
	} {
		n := start(t, withAgent(t, newScopeFile(t), ""), settings)
		eventually(t, want, func() bool { return strings.HasPrefix(n.state(t).Trouble, want) })
		if got := n.state(t).Trouble; strings.Contains(got, "hunter2") {
			t.Errorf("the token shows in %q", got)
		}
	}
}

// The control API can plan trees only for relays that ask it for their peers.
func TestAdminSaysWhetherTreesAreFollowed(t *testing.T) {
	api := httptest.NewServer(http.NotFoundHandler())
	defer api.Close()
	for list, want := range map[string]bool{"": false, filepath.Join(t.TempDir(), "peers.json"): false, api.URL + "/?token=x": true} {
		n := start(t, withAgent(t, newScopeFile(t), ""), func(c *conf.Relay) { c.Cluster.ConnectAPI = list })
		if got := n.state(t).Trees; got != want {
			t.Errorf("with connect_api %q, Trees = %t, want %t", list, got, want)
		}
	}
}

// A relay whose own client certificate has ended says so, and not only that others turn it away.
func TestAdminNamesTheEndedCertificate(t *testing.T) {
	testtool.Slow(t)
	ca := testcert.NewCA(t, "ca")
	old := ca.Issue(t, testcert.Request{CommonName: "edge", Usage: x509.ExtKeyUsageClientAuth, NotAfter: time.Now().Add(-time.Minute)})
	n := start(t, withAgent(t, newScopeFile(t), ""), presents(t, old), func(c *conf.Relay) {
		c.Cluster.Connect = conf.Peers{{URL: "moqt://127.0.0.1:1/"}}
	})
	const want = "a client certificate that others refuse (connect.tls.cert: expired at "
	eventually(t, want, func() bool { return strings.HasPrefix(n.state(t).Trouble, want) })
	if n.log.Count("a certificate was read that has expired") != 1 {
		t.Errorf("log:\n%s", n.log.String())
	}
}

// A relay that links others while it needs them lacks none when it has none.
func TestAdminWithACoordinatorFile(t *testing.T) {
	n := start(t, withAgent(t, newScopeFile(t), ""), func(c *conf.Relay) { c.Cluster.CoordinatorFile = filepath.Join(t.TempDir(), "coordinator.json") })
	if s := n.state(t); s.Links != nil {
		t.Errorf("it reports %d links", *s.Links)
	}
	n = start(t, withAgent(t, newScopeFile(t), ""), func(c *conf.Relay) {
		c.Cluster.CoordinatorFile = filepath.Join(t.TempDir(), "coordinator.json")
		c.Cluster.Connect = conf.Peers{{URL: "moqt://127.0.0.1:1/"}}
	})
	if s := n.state(t); s.Links == nil || *s.Links != 0 {
		t.Errorf("one that is to have a link reports %v", s.Links)
	}
}

// A relay says why viewers cannot come to it, though it is there.
func TestAdminSaysWhyNobodyComes(t *testing.T) {
	ca, dir := testcert.NewCA(t, "ca"), t.TempDir()
	current, currentKey := ca.Server(t, "other.example").Write(t, dir, "current")
	old, oldKey := ca.Issue(t, testcert.Request{Names: []string{"edge.example"}, NotAfter: time.Now().Add(-time.Minute), Usage: x509.ExtKeyUsageServerAuth}).Write(t, dir, "old")
	scopes := newScopeFile(t)
	n := start(t, withAgent(t, scopes, ""), func(c *conf.Relay) {
		c.Cluster.Node = "https://edge.example/"
		c.Listen.TLS = conf.ListenTLS{Cert: []string{current, old}, Key: []string{currentKey, oldKey}}
		c.Limits.Sessions = 1
	})
	if s := n.state(t); !strings.HasPrefix(s.Certificate, "expired at ") || s.Refuses != "" {
		t.Errorf("certificate %q, refuses %q; want the end of the one for its own name", s.Certificate, s.Refuses)
	}
	if want := []string{"other.example", "edge.example"}; !slices.Equal(n.state(t).CertNames, want) {
		t.Errorf("it has certificates for %q, want %q", n.state(t).CertNames, want)
	}
	dial(t, n.url("ws", "/tn_x"+scopes.query(t, "tn_x", "view")))
	eventually(t, "the limit is reached", func() bool { return n.state(t).Refuses == "limits.sessions is reached" })
}

// A relay that drains serves nobody new, and says so while it is there.
func TestAdminDuringADrain(t *testing.T) {
	scopes := newScopeFile(t)
	n := start(t, withAgent(t, scopes, ""), withDrain(time.Minute))
	viewer := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "view")))
	n.settled(t, 1)
	n.drain()
	eventually(t, "it turns viewers away", func() bool { return n.state(t).Refuses == "it is shutting down" })
	viewer.leave()
	n.runOut(t)
}

// A token whose id is closed is refused and its live session ends; so do all of an
// account that is gone. Others stay.
func TestScopeFileEndsSessions(t *testing.T) {
	scopes := newScopeFile(t)
	scopes.write(t, map[string]token.Account{"tn_x": {}, "tn_y": {}})
	n := start(t, withAgent(t, scopes, ""))
	at := func(scope, id string) string { return n.url("moqt", "/"+scope+scopes.query(t, scope, id)) }
	kicked, stays, goes := dial(t, at("tn_x", "kicked")), dial(t, at("tn_x", "stays")), dial(t, at("tn_y", "kicked"))
	mustRefuse(t, n, "moqt", "/tn_z"+scopes.query(t, "tn_z", "a"), "token-scope")
	eventually(t, "all are in", func() bool { return n.state(t).Sessions == 3 })

	scopes.write(t, map[string]token.Account{"tn_x": {Closed: map[string]int64{"kicked": time.Now().Unix() + 3600}}, "tn_y": {}})
	if e := kicked.closedWith(t); e.Reason != "token-closed" {
		t.Errorf("closed with %v", e)
	}
	mustRefuse(t, n, "moqt", "/tn_x"+scopes.query(t, "tn_x", "kicked"), "token-closed")
	n.settled(t, 2) // the viewer may hear of its end before the relay has counted it
	if got := n.state(t); got.Sessions != 2 || got.ScopeRev != 3 {
		t.Errorf("state after the kick: %+v", got)
	}
	if err := os.WriteFile(scopes.name, []byte("{"), 0o600); err != nil { // the last good one stays
		t.Fatal(err)
	}
	dial(t, at("tn_y", "later")).leave()
	scopes.write(t, map[string]token.Account{"tn_x": {}})
	if e := goes.closedWith(t); e.Reason != "token-closed" {
		t.Errorf("closed with %v", e)
	}
	stays.leave()
}

func TestScopeFileIsReadAtTheStart(t *testing.T) {
	scopes := newScopeFile(t)
	if err := os.WriteFile(scopes.name, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testConfig()
	withAgent(t, scopes, "")(&c)
	if _, err := New(c, Options{}); err == nil || !strings.Contains(err.Error(), "read scope file: no rev") {
		t.Errorf("New = %v", err)
	}
}

// Another scope file in the configuration is followed from the reload on.
func TestReloadMovesTheScopeFile(t *testing.T) {
	before, after := newScopeFile(t), newScopeFile(t)
	n := start(t, withAgent(t, before, ""))
	viewer := dial(t, n.url("moqt", "/tn_x"+before.query(t, "tn_x", "a")))
	eventually(t, "it is in", func() bool { return n.state(t).Sessions == 1 })
	next := *n.cfg.Load()
	next.Auth.ScopeFile = after.name
	if err := n.Reload(next); err != nil {
		t.Fatal(err)
	}
	dial(t, n.url("moqt", "/tn_x"+after.query(t, "tn_x", "b")))
	after.write(t, map[string]token.Account{"tn_x": {Closed: map[string]int64{"a": time.Now().Unix() + 3600}}})
	viewer.closedWith(t)
}

func TestSessionLog(t *testing.T) {
	scopes, name := newScopeFile(t), filepath.Join(t.TempDir(), "sessions.jsonl")
	n := start(t, withAgent(t, scopes, name))
	publisher := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "pub")))
	track := publisher.publish(t, "cam", "video")
	viewer := dial(t, n.url("https", "/tn_x/room"+scopes.query(t, "tn_x/room", "view")))
	eventually(t, "both are in", func() bool { s := n.state(t); return s.Sessions == 2 && s.Publishers["tn_x"] == 1 })
	write(t, track, 0, "hello")
	viewer.leave()
	eventually(t, "the viewer has left", func() bool { return n.state(t).Sessions == 1 })
	n.drain() // what ends with the relay is written as well
	<-n.over
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var got []sessionlog.Record
	for line := range bytes.Lines(data) {
		var r sessionlog.Record
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		got = append(got, r)
	}
	if len(got) != 2 {
		t.Fatalf("the log holds %s", data)
	}
	v, p := got[0], got[1]
	if v.Kind != sessionlog.Viewer || v.Scope != "tn_x" || v.TokenID != "view" || v.Subject != "seat of view" ||
		v.Transport != "webtransport" || !strings.HasPrefix(v.Proto, "moq-lite-") || v.SentBytes == 0 || v.ReceivedBytes == 0 ||
		v.Reason != "closed_by_peer" || v.Address != "" || v.DurationSeconds <= 0 || v.At.Before(v.Started) {
		t.Errorf("viewer %+v", v)
	}
	if p.Kind != sessionlog.Publisher || p.TokenID != "pub" || p.Reason != "relay is shutting down" || p.ID == v.ID {
		t.Errorf("publisher %+v", p)
	}
	if bytes.Contains(data, []byte("jwt")) || bytes.Contains(data, []byte("127.0.0.1")) {
		t.Errorf("the log tells too much: %s", data)
	}
}

// Beyond loopback the admin port speaks TLS only.
func TestAdminOverTLS(t *testing.T) {
	ca := testcert.NewCA(t, "admin CA")
	crt, key := ca.Server(t, "127.0.0.1").Write(t, t.TempDir(), "admin")
	n := start(t, withAgent(t, newScopeFile(t), ""), func(c *conf.Relay) { c.Admin.Cert, c.Admin.Key = crt, key })
	agent := n.agent()
	if _, err := agent.State(bounded(t)); err == nil {
		t.Error("the port answers in plain text")
	}
	agent.URL = strings.Replace(agent.URL, "http:", "https:", 1)
	agent.HTTP = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}, DisableKeepAlives: true}}
	if _, err := agent.State(bounded(t)); err != nil {
		t.Error(err)
	}
}
