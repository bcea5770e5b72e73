package relay

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// ticket describes a token. By default it lasts an hour.
type ticket struct {
	root, id, holder string
	publish, read    string // patterns, separated by spaces
	life             time.Duration
}

func (c ticket) signedBy(t *testing.T, k *token.Key) string {
	t.Helper()
	publish, err := token.ParsePatterns(strings.Fields(c.publish))
	read, readErr := token.ParsePatterns(strings.Fields(c.read))
	signed, signErr := k.Sign(token.Claims{
		Scope: token.Scope{Root: c.root, Publish: publish, Subscribe: read}, ID: c.id, Subject: c.holder,
		Expires: time.Now().Add(cmp.Or(c.life, time.Hour)),
	})
	if err := errors.Join(err, readErr, signErr); err != nil {
		t.Fatal(err)
	}
	return signed
}

// presenter is a session whose test presents the tokens.
type presenter struct {
	*party
	present renewal.Present
}

// dialPresenter opens a session in one version, and runs it for the length of the test.
func dialPresenter(t *testing.T, url, version string) *presenter {
	t.Helper()
	versions, err := protocol.ParseVersions([]string{version})
	if err != nil {
		t.Fatal(err)
	}
	d := dialTransport(t, url, versions.ALPNs())
	p := &presenter{party: &party{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0)), gone: make(chan struct{})}}
	e, err := session.Open(bounded(t), d.Conn, d.ALPN, versions, session.Config{
		Setup: lite.Setup{Path: d.Path, Hop: p.ID()}, OnOpen: func(present renewal.Present) { p.present = present },
	})
	if err != nil {
		t.Fatal(err)
	}
	var ctx context.Context
	ctx, p.stop = context.WithCancel(context.Background())
	go session.Keep(ctx, p.Origin)
	go func() {
		defer close(p.gone)
		p.why = e.Run(ctx, session.Access{Origin: p.Origin, Peer: true})
	}()
	t.Cleanup(p.leave)
	return p
}

func dialTransport(t *testing.T, url string, alpns []string) *transport.Dialled {
	t.Helper()
	d, err := transport.Dial(bounded(t), url, transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1, ALPNs: alpns})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		d.Conn.Close(session.CodeNoError, "")
		if d.Run != nil {
			_ = d.Run(context.Background()) // it waits for the connection's goroutines
		}
	})
	return d
}

// expect presents a token, and fails unless it is refused with code, or accepted if that is "". It returns the time left.
func (p *presenter) expect(t *testing.T, token, code string) time.Duration {
	t.Helper()
	left, err := p.present(bounded(t), token)
	refusal, refused := errors.AsType[*renewal.Refusal](err)
	if code == "" && err != nil || code != "" && (!refused || refusal.Code != code) {
		t.Fatalf("the token got %v, want %q", err, code)
	}
	return left
}

// eachProtocol runs a test with moq-lite and with MoQ Transport.
func eachProtocol(t *testing.T, test func(t *testing.T, version string)) {
	for _, version := range []string{"moq-lite-05", "moq-transport-22"} {
		t.Run(version, func(t *testing.T) { test(t, version) })
	}
}

func (n *node) renewals(t *testing.T, result string) string {
	t.Helper()
	return n.metric(t, fmt.Sprintf("moqmesh_relay_token_renewals_total{result=%q}", result))
}

func TestRenewalOnEveryTransport(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, withKey(file))
	for _, scheme := range allTransports {
		p := dialPresenter(t, n.url(scheme, "/room?jwt="+ticket{root: "room", read: "**"}.signedBy(t, k)), "moq-lite-05")
		if left := p.expect(t, ticket{root: "room", read: "**", life: 3 * time.Hour}.signedBy(t, k), ""); left < 2*time.Hour || left > 3*time.Hour {
			t.Errorf("%s: the session has %v left, want 3 h", scheme, left)
		}
	}
	if got := n.renewals(t, "renewed"); got != fmt.Sprint(len(allTransports)) {
		t.Errorf("%s renewals are counted, want %d", got, len(allTransports))
	}
}

// A refused token changes nothing, and is counted.
func TestRefusedTokensKeepTheSession(t *testing.T) {
	eachProtocol(t, func(t *testing.T, version string) {
		scopes := newScopeFile(t)
		scopes.write(t, map[string]token.Account{"tn_x": {Closed: map[string]int64{"kicked": time.Now().Add(time.Hour).Unix()}}, "tn_y": {}})
		stranger, _ := signer(t, "fleet")
		n := start(t, withAgent(t, scopes, ""))
		sign := func(c ticket) string { return c.signedBy(t, scopes.key) }
		first := sign(ticket{root: "tn_x", id: "first", holder: "bob", read: "**"})
		p := dialPresenter(t, n.url("moqt", "/?jwt="+first), version)
		for _, c := range []struct{ token, code string }{
			{"nonsense", "token-malformed"},
			{ticket{root: "tn_x", holder: "bob", read: "**"}.signedBy(t, stranger), "token-alg"},
			{sign(ticket{root: "tn_x", holder: "bob", read: "**", life: -time.Hour}), "token-expired"},
			{sign(ticket{root: "tn_x", id: "kicked", holder: "bob", read: "**"}), "token-closed"},
			{sign(ticket{root: "tn_y", holder: "bob", read: "**"}), "token-mismatch"},
			{sign(ticket{root: "tn_x", holder: "eve", read: "**"}), "token-mismatch"},
			{sign(ticket{root: "tn_x", holder: "bob", read: "**", publish: "**"}), "token-mismatch"},
			{sign(ticket{root: "tn_x", id: "0123456789abcdef.x", holder: "bob", read: "**"}), "token-mismatch"},
		} {
			p.expect(t, c.token, c.code)
		}
		if live := n.state(t).Live; !slices.Equal(live, []string{"first"}) || n.renewals(t, "token-mismatch") != "4" || n.renewals(t, "renewed") != "0" {
			t.Errorf("live tokens %q, %s mismatches, %s renewals; want the first, 4 and 0", live, n.renewals(t, "token-mismatch"), n.renewals(t, "renewed"))
		}
		eventually(t, "too many tokens are refused unread", func() bool {
			_, err := p.present(bounded(t), "nonsense")
			return strings.HasPrefix(err.Error(), "too-many-tokens")
		})
		p.expect(t, first, "") // its own is not limited
		if strings.Contains(n.log.String(), "eyJ") {
			t.Error("the log has a token")
		}
	})
}

// The kick, the list of live tokens and the session's one record follow the new token.
func TestRenewalMovesKickAndMeter(t *testing.T) {
	eachProtocol(t, func(t *testing.T, version string) {
		const size = 100_000
		scopes, log := newScopeFile(t), filepath.Join(t.TempDir(), "sessions.jsonl")
		n := start(t, withAgent(t, scopes, log))
		viewerToken := func(id string) string {
			return ticket{root: "tn_x", id: id, holder: "bob", read: "**"}.signedBy(t, scopes.key)
		}
		track := dial(t, n.url("moqt", "/tn_x"+scopes.query(t, "tn_x", "pub"))).publish(t, "cam", "video")
		viewer := dialPresenter(t, n.url("https", "/tn_x?jwt="+viewerToken("old")), version)
		sub := viewer.view(t, "cam", "video")
		payload := strings.Repeat("x", size)
		write(t, track, 0, payload)
		expect(t, sub, 0, payload)
		viewer.expect(t, viewerToken("new"), "")
		write(t, track, 1, payload)
		expect(t, sub, 1, payload)
		if live := n.state(t).Live; !slices.Equal(live, []string{"new", "pub"}) {
			t.Errorf("live tokens %q, want new and pub", live)
		}
		scopes.write(t, map[string]token.Account{"tn_x": {Closed: map[string]int64{"new": time.Now().Add(time.Hour).Unix()}}})
		if closed := viewer.closedWith(t); closed.Reason != "token-closed" {
			t.Errorf("closed with %v", closed)
		}
		var content []byte
		eventually(t, "the session is logged", func() bool {
			content, _ = os.ReadFile(log)
			return strings.HasSuffix(string(content), "\n")
		})
		var r sessionlog.Record
		if err := json.Unmarshal(content, &r); err != nil || r.TokenID != "new" || r.SentBytes < 2*size || r.SentBytes > 3*size {
			t.Errorf("the log has %s (%v), want one record of the new token with both groups", content, err)
		}
	})
}

// A new token ends what it does not cover, keeps the rest, and shows what it adds.
func TestRenewalChangesRights(t *testing.T) {
	eachProtocol(t, func(t *testing.T, version string) {
		k, file := signer(t, "root")
		n := start(t, withKey(file))
		publisher := dialPresenter(t, n.url("moqt", "/?jwt="+ticket{publish: "**"}.signedBy(t, k)), version)
		kept, lost := publisher.publish(t, "kept", "video"), publisher.publish(t, "lost", "video")
		publisher.publish(t, "gained", "video")
		viewer := dialPresenter(t, n.url("moqt", "/?jwt="+ticket{read: "kept lost"}.signedBy(t, k)), version)
		keptSub, lostSub := viewer.view(t, "kept", "video"), viewer.view(t, "lost", "video")
		write(t, lost, 0, "before")
		expect(t, lostSub, 0, "before")

		viewer.expect(t, ticket{read: "kept gained"}.signedBy(t, k), "")
		viewer.await(t, "gained")
		eventually(t, "the lost broadcast is withdrawn, and its subscription ends", func() bool {
			_, _, err := viewer.Find("lost", moq.Reader{})
			return err != nil && n.sessions.Subscriptions.Taken() == 1
		})
		write(t, lost, 1, "after")
		if _, payloads, err := readGroup(bounded(t), lostSub); err == nil || t.Context().Err() != nil {
			t.Errorf("the lost subscription brings %q", payloads)
		}
		write(t, kept, 0, "still")
		expect(t, keptSub, 0, "still")

		publisher.expect(t, ticket{publish: "kept lost gained"}.signedBy(t, k), "")
		_, _ = publisher.present(bounded(t), ticket{publish: "kept"}.signedBy(t, k)) // the close can overtake the answer
		if closed := publisher.closedWith(t); closed.Code != session.CodeNoError || closed.Reason != "rights changed" {
			t.Errorf("the publisher was closed with %v", closed)
		}
	})
}

// A viewer whose tokens name no holder keeps its place on a full relay under its newest token.
func TestRenewalMovesThePlace(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, withKey(file))
	url := func(id string) string { return n.url("moqt", "/?jwt="+ticket{id: id, read: "**"}.signedBy(t, k)) }
	viewer := dialPresenter(t, url("old"), "moq-lite-05")
	viewer.expect(t, ticket{id: "new", read: "**"}.signedBy(t, k), "")
	n.sessions.Cordon(true)
	viewer.leave()
	eventually(t, "the viewer has left", func() bool { return len(n.sessions.List()) == 0 })
	dialPresenter(t, url("new"), "moq-lite-05").expect(t, ticket{id: "newer", read: "**"}.signedBy(t, k), "")
}

func TestRenewalWithAuthServices(t *testing.T) {
	k, file := signer(t, "root")
	first, next := ticket{read: "**"}.signedBy(t, k), ticket{read: "**", life: 2 * time.Hour}.signedBy(t, k)
	t.Run("auth.url", func(t *testing.T) {
		n := start(t, withService(newOperator(t, `"subscribe":["**"]`, nil).URL))
		p := dialPresenter(t, n.url("moqt", "/?jwt="+first), "moq-lite-05")
		p.expect(t, next, "renewal-unsupported")
		p.expect(t, first, "")
	})
	t.Run("auth.api", func(t *testing.T) {
		key, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = json.NewEncoder(w).Encode(map[string]json.RawMessage{"key": key}) // the renewal fails without it
		}))
		t.Cleanup(api.Close)
		n := start(t, func(c *conf.Relay) { c.Auth = conf.Auth{API: api.URL} })
		if left := dialPresenter(t, n.url("moqt", "/?jwt="+first), "moq-lite-05").expect(t, next, ""); left <= time.Hour {
			t.Errorf("the session has %v left, want 2 h", left)
		}
	})
	t.Run("public rules", func(t *testing.T) {
		n := start(t, withKey(file), func(c *conf.Relay) { c.Auth.Public = conf.Rules{"**"} })
		dialPresenter(t, n.url("moqt", "/"), "moq-lite-05").expect(t, next, "no-session-token")
	})
}

// requester sends single requests on draft 18.
type requester struct {
	conn session.Conn
	next uint64
}

var draft18 = moqt.Dialect{Version: moqt.Draft18}

func dialRequester(t *testing.T, url string) *requester {
	t.Helper()
	d := dialTransport(t, url, []string{moqt.Draft18.ALPN()})
	setup, err := d.Conn.OpenUniStream()
	if err == nil {
		_, err = setup.Write(moqt.Setup{Path: d.Path}.Append(nil, draft18))
	}
	if err != nil {
		t.Fatal(err)
	}
	return &requester{conn: d.Conn}
}

// ask sends a SUBSCRIBE or PUBLISH_NAMESPACE with a token, and returns the code of its refusal; "" = it was accepted.
func (r *requester) ask(t *testing.T, publish bool, name, token string) string {
	t.Helper()
	tokens := []moqt.Token{{Action: moqt.TokenUseValue, Value: []byte(token)}}
	var m moqt.Message = moqt.Subscribe{RequestID: r.next, Track: moqt.Track{Namespace: moqt.SplitPath(name), Name: "video"}, Params: moqt.Params{Tokens: tokens}}
	if publish {
		m = moqt.PublishNamespace{RequestID: r.next, Namespace: moqt.SplitPath(name), Tokens: tokens}
	}
	r.next += 2
	stream, err := r.conn.OpenStream(bounded(t))
	if err == nil {
		_, err = stream.Write(m.Append(nil, draft18))
	}
	if err != nil {
		t.Fatal(err)
	}
	kind, body, err := moqt.ReadMessage(bufio.NewReader(stream), moqt.Draft18, nil)
	if err == nil {
		m, err = moqt.Decode(kind, body, draft18)
	}
	if err != nil {
		t.Fatal(err)
	}
	refusal, _ := m.(moqt.RequestError)
	code, _, _ := strings.Cut(refusal.Reason, ":")
	return code
}

// A token in a request authorises it, or the refusal says why not.
func TestTokensInRequests(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, withKey(file), func(c *conf.Relay) { c.Auth.Public = conf.Rules{"open/**"} })
	sign := func(names string, life time.Duration) string {
		return ticket{holder: "bob", publish: names + " mine", read: names, life: life}.signedBy(t, k)
	}
	publisher := dial(t, n.url("moqt", "/?jwt="+ticket{publish: "**", read: "**"}.signedBy(t, k)))
	for _, name := range []string{"a", "b", "c", "open/cam"} {
		write(t, publisher.publish(t, name, "video"), 0, "hello")
		eventually(t, name+" is announced", func() bool {
			_, _, err := n.origin.Find(name, moq.Reader{})
			return err == nil
		})
	}
	first := sign("a", time.Hour)
	holder, anonymous := dialRequester(t, n.url("moqt", "/?jwt="+first)), dialRequester(t, n.url("moqt", "/"))
	for _, c := range []struct {
		what        string
		from        *requester
		publish     bool
		name, token string
		want        string
	}{
		{"the session's token", holder, false, "a", first, ""},
		{"the session's token for another name", holder, false, "b", first, "path-not-covered"},
		{"a token that would end a request", holder, false, "b", sign("b", 2*time.Hour), "token-narrower"},
		{"a token that adds a name", holder, false, "b", sign("a b", 2*time.Hour), ""},
		{"an earlier token", holder, false, "a", first, ""},
		{"a token that adds a name to publish", holder, true, "new", sign("a b new", 3*time.Hour), ""},
		{"a bad token", holder, false, "a", "nonsense", "token-malformed"},
		{"a first token", anonymous, false, "c", sign("c", time.Hour), "no-session-token"},
		{"a first token to publish", anonymous, true, "mine", sign("c", time.Hour), "no-session-token"},
		{"a placeholder where none is needed", anonymous, false, "open/cam", "placeholder", ""},
	} {
		if got := c.from.ask(t, c.publish, c.name, c.token); got != c.want {
			t.Errorf("%s: refused with %q, want %q", c.what, got, c.want)
		}
	}
	if got := n.renewals(t, "renewed"); got != "2" {
		t.Errorf("%s tokens replaced the session's, want 2", got)
	}
}
