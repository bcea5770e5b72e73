//go:build e2e

package e2e

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/token"
)

// openCamera opens a page whose publisher shows a preview, so that it goes live quickly. The page counts its events "lost".
func openCamera(t *testing.T, b *testbrowser.Browser) testbrowser.Page {
	t.Helper()
	p := b.OpenURL(t, "publisher", testmedia.PublisherPage(t)+"/?"+url.Values{"height": {"90"}}.Encode())
	p.Become(t, publisher+".stats !== undefined")
	p.Evaluate(t, `window.lost = 0; `+publisher+`.addEventListener("lost", () => lost++); `+publisher+`.preview()`, nil)
	return p
}

// goLive sets properties of the publisher, and waits until it is live.
func goLive(t *testing.T, p testbrowser.Page, properties map[string]any) {
	t.Helper()
	p.Evaluate(t, `void Object.assign(`+publisher+`, `+jsonOf(t, properties)+`).publish("camera")`, nil)
	p.Become(t, publisher+`.stats.transport !== ""`)
}

// relayCounts reads the metrics at a URL, and returns how many sessions were opened, and how many tokens renewed.
func relayCounts(t *testing.T, metrics string) (opened, renewed int) {
	t.Helper()
	body, err := testfleet.Get(metrics)
	if err != nil {
		t.Fatal(err)
	}
	sum := func(series string) (total int) {
		for _, m := range regexp.MustCompile(`(?m)^moqmesh_relay_`+series+` (\d+)$`).FindAllStringSubmatch(body, -1) {
			n, _ := strconv.Atoi(m[1]) // the pattern has only digits
			total += n
		}
		return total
	}
	return sum(`sessions_opened_total\S*`), sum(`token_renewals_total\{result="renewed"\}`)
}

// TestShortTokens: both elements and both commands renew short tokens at the control API, and keep one session each. When the
// viewer's access reaches its end, the watch page says so.
//
// It is not parallel, since a page that starves until its token has expired cannot renew it. 20 s is the shortest life
// that leaves clients their usual 10 s for a renewal.
func TestShortTokens(t *testing.T) {
	life, watch := testtool.Rounds(20, 20, 30), time.Duration(testtool.Rounds(45, 45, 305))*time.Second
	b, f := testbrowser.Shared(t), testfleet.New(t, testfleet.Options{})
	stream := f.StartWithStream(t, nil).ID
	f.AwaitState(t, "up")
	issue := func(kind string, end time.Time) (answer apitypes.PublisherAnswerBody) {
		f.Must(t, "POST", "/v1/tokens/"+kind, f.Account, fmt.Sprintf(`{"stream":%q,"ttl_s":%d,"ends_at":%d}`, stream, life, end.Unix()), &answer)
		return answer
	}
	camera, viewer := openCamera(t, b), b.OpenURL(t, "watch", f.API+"/watch/"+stream)
	viewer.Become(t, player+`.state === "refused"`)
	viewer.Evaluate(t, player+`.addEventListener("timeupdate", () => { window.played = Date.now(); })`, nil)
	before, _ := relayCounts(t, f.Origin.InternalURL("/metrics"))

	later := time.Now().Add(time.Hour)
	at := issue("publisher", later)
	goLive(t, camera, map[string]any{"src": at.URL + "/" + at.Broadcast, "certificate": at.RelayCertSHA256, "api": f.API, "token": at.Token})
	command := func(kind string, args ...string) *testproc.Process {
		args = append(args, f.Origin.AccountURL(), "--tls-insecure", "--renew-at", f.API)
		return testproc.Start(t, args[0], f.ClientCommand(issue(kind, later).Token, args...))
	}
	sender := command("publisher", "publish", "--synthetic", "--name", at.Broadcast+"/data")
	reader := command("viewer", "subscribe", "--json", "--name", at.Broadcast, "--track", "catalog.json")
	end := time.Now().Add(watch).Truncate(time.Second)
	viewer.Evaluate(t, fmt.Sprintf(`location.hash = "token=%s"`, issue("viewer", end).Token), nil)
	awaitFrames(t, viewer)

	time.Sleep(time.Until(end)) // the subject of the test
	viewer.Become(t, player+`.error?.message === "Your access has ended"`)
	expect(t, viewer, fmt.Sprintf(`played > %d`, end.Add(-5*time.Second).UnixMilli()), "true")
	expect(t, camera, `[lost, `+publisher+`.stats.transport]`, "0,WebTransport")
	opened, renewed := relayCounts(t, f.Origin.InternalURL("/metrics"))
	t.Logf("%d sessions and %d renewals in %v", opened-before, renewed, watch)
	const sessions = 4 + 1 // "moqmesh publish" opens one more, to check a name below its stream
	if least := 4 * (int(watch.Seconds()) / life); opened-before != sessions || renewed < least || !sender.Running() || !reader.Running() {
		t.Errorf("want %d sessions, at least %d renewals, and both commands running", sessions, least)
	}
}

// TestNewTokenAttribute: a token that the page sets takes over in both elements, and so does one in the file of a command.
// That needs no new session, unless the relay refuses the token in the old one.
func TestNewTokenAttribute(t *testing.T) {
	t.Parallel()
	key, err := token.GenerateKey("HS256", "test", nil)
	if err != nil {
		t.Fatal(err)
	}
	write := func(file, text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	keyFile := filepath.Join(t.TempDir(), "key.jwk")
	write(keyFile, string(key.JSON()))
	sign := func(holder string, life time.Duration) string {
		all := token.Patterns{token.Everything}
		signed, err := key.Sign(token.Claims{Scope: token.Scope{Publish: all, Subscribe: all}, Subject: holder, Expires: time.Now().Add(life)})
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
	for _, c := range []struct {
		name, scheme, holder string
		opened, renewed      int
	}{
		{"in the session", "http", "alice", 3, 3}, {"by a change of sessions", "https", "bob", 6, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			const life = 20 * time.Second
			internal := testproc.FreeAddr(t)
			b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{Key: keyFile, More: fmt.Sprintf("[internal]\nlisten = %q\n", internal)})
			camera, viewer := openCamera(t, b), strictPage(t, b, r)
			expiry, first, next := time.Now().Add(life), sign("alice", life), sign(c.holder, time.Hour)
			source, tokenFile := map[string]any{"src": r.URL(c.scheme) + "cam.hang", "certificate": r.Fingerprint, "token": first}, filepath.Join(t.TempDir(), "jwt")
			write(tokenFile, first)
			command := testproc.Start(t, "command", r.Ours(t, "publish", "--synthetic", "--name", "data", "--jwt-file", tokenFile))
			goLive(t, camera, source)
			addPlayer(t, viewer, source)
			testproc.Eventually(t, "all three are connected", func() error {
				if opened, _ := relayCounts(t, "http://"+internal+"/metrics"); opened < 3 {
					return testproc.ErrNotYet
				}
				return nil
			})
			write(tokenFile, next+"\n")
			camera.Evaluate(t, fmt.Sprintf(`%s.token = %q`, publisher, next), nil)
			viewer.Evaluate(t, fmt.Sprintf(`%s.token = %q`, player, next), nil)

			time.Sleep(time.Until(expiry.Add(time.Second))) // the subject of the test
			awaitFrames(t, viewer)
			expect(t, camera, `lost`, "0")
			if opened, renewed := relayCounts(t, "http://"+internal+"/metrics"); opened != c.opened || renewed != c.renewed || !command.Running() {
				t.Errorf("%d sessions and %d renewals, want %d and %d, and the command running", opened, renewed, c.opened, c.renewed)
			}
		})
	}
}
