package control

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

const readerKey = "ok_reader0123456789abcdef0123"

// startWithReader returns an API that follows no redirects, and has an operator who may only read.
func startWithReader(t *testing.T) *steppedAPI {
	cfg := settings(t)
	cfg.PublicURL, cfg.OperatorKeyFile = "https://live.example/", write(t, "operators", testOperator+"\n"+readerKey+" ann read\n")
	i := startStepped(t, cfg)
	i.client.CheckRedirect = keepRedirect
	return i
}

func keepRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// visit returns a page of accounts.
func (i *instance) visit(key, path string) answer {
	i.t.Helper()
	return i.call("GET", "/account"+path, "", "", "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(":"+key)))
}

// lacks checks that a page has none of some texts.
func (a answer) lacks(texts ...string) answer {
	a.t.Helper()
	for _, text := range texts {
		if strings.Contains(a.body, text) {
			a.t.Errorf("the page has %q", text)
		}
	}
	return a
}

// finds returns the first group of a pattern in a page, as a browser reads it.
func (a answer) finds(pattern string) string {
	a.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(a.body)
	if found == nil {
		a.t.Fatalf("nothing matches %s in %s", pattern, a.body)
	}
	return html.UnescapeString(found[1])
}

func TestFirstPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startWithReader(t)
		i.open(testOperator, "").reads("No streams yet", "Create your first stream")
		i.open(readerKey, "").want(200).lacks("Create your")
		_, key := i.account()
		var ids, tokens []string
		for n := range 23 {
			ids = append(ids, i.stream(key, fmt.Sprintf(`{"namespace":"cam%02d"}`, n)))
		}
		i.open(testOperator, "").reads("Live 0 of 23", "Nothing is live", "cam00", "Not live", "cam04")
		for _, id := range ids[1:] {
			tokens = append(tokens, i.tokenID("publisher", key, `{"stream":"`+id+`"}`))
		}
		tokens = append(tokens, i.tokenID("viewer", key, `{"stream":"`+ids[7]+`"}`))
		i.pass(time.Minute, map[string][]string{"origin": tokens})

		i.open(testOperator, "").lacks("cam00", "cam21").reads("Live 22 of 23", "Viewers 1", "cam07", "1 viewer", "cam01", "1 to 20 of 22 Next")
		i.open(testOperator, "?skip=20").reads("cam21", "cam22", "21 to 22 of 22 Previous")
		i.open(testOperator, "?q=CAM00").reads("cam00", "Not live", "1 to 1 of 1")
		i.open(testOperator, "?q=none").reads("No stream was found")
		if to := i.open(testOperator, "?of="+ids[0]+"&after=x").want(302).header.Get("Location"); to != "operator/relays?after=x&of="+ids[0] {
			t.Errorf("a search for tokens leads to %s", to)
		}
	})
}

func TestSettingsOnThePage(t *testing.T) {
	i := startWithReader(t)
	_, key := i.account()
	id := i.stream(key, `{"namespace":"cam","record":true,"seats":5}`)
	was := url.QueryEscape(i.open(testOperator, "/streams?id="+id).finds(`name="was" value="([^"]*)"`))
	save := func(form string) answer {
		return i.submit(testOperator, "same-origin", "change-stream", "stream="+id+"&was="+was+"&"+form)
	}

	i.call("PATCH", "/v1/streams/"+id, key, `{"rewind":true}`).want(200) // the page does not know, and must not undo it
	save("public=on&seats=&turn_s=60").want(303)
	v := read[Stream](i.call("GET", "/v1/streams/"+id, key, "").want(200))
	if !v.Public || v.Record || !v.Rewind || v.Seats != nil || v.TurnS == nil || *v.TurnS != 60 {
		t.Errorf("the stream is %+v", v)
	}
	i.open(testOperator, "/streams?id="+id).reads("cam Public", "public: anybody may watch")
	for _, form := range []string{"seats=-1", "seats=many", "turn_s=0", "hls_access=often", "region=nowhere"} {
		save(form).want(409)
	}

	i.submit(testOperator, "same-origin", "remove-stream", "stream="+id).want(409)
	i.submit(testOperator, "same-origin", "remove-stream", "confirm=on&stream="+id).want(303)
	i.open(testOperator, "/streams?id="+id).reads("There is no stream")
	trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body
	for _, part := range []string{`"details":{"public":true,"record":false,"seats":null,"turn_s":60}`, `"remove-stream"`} {
		if strings.Count(trail, part) != 1 {
			t.Errorf("want %s once in the audit trail:\n%s", part, trail)
		}
	}
}

func TestLinkFromThePage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startWithReader(t)
		_, key := i.account()
		i.reportService("hls", hlsServer)
		private, other := i.stream(key, `{"namespace":"<board>"}`), i.stream(key, `{"namespace":"other"}`)
		limited := i.stream(key, `{"namespace":"limited","public":true,"seats":0,"hls_access":"always"}`)
		for _, id := range []string{private, limited, i.stream(key, `{"namespace":"open","public":true}`)} {
			i.open(testOperator, "/streams?id="+id).lacks(apitypes.TokenPlaceholder).reads("Create a link")
		}
		create := func(form string) answer { return i.submit(testOperator, "same-origin", "link", form) }
		for _, form := range []string{private + "&valid=169h", private + "&valid=soon", private + "&valid=1h&subject=" + strings.Repeat("a", 129), limited + "&valid=1h"} {
			create("stream=" + form).want(409)
		}
		create("valid=1h&stream=" + i.stream(key, `{"namespace":"seated","seats":1}`)).reads("seats while its viewer watches")
		page := create("valid=168h&subject=ann&stream=" + private).lacks(apitypes.TokenPlaceholder)
		token := page.finds(`id="link">https://live.example/watch/` + private + `#token=([^<]*)<`)
		page.reads("Link for ann", "until 8 Jan 00:00:00", "https://hls.example/t/"+token, "https://live.example/play/bundle/moq-player.js", token)
		i.call("GET", "/v1/changes", testOperator, "").lacks(token).reads(`"viewer-token"`, `"subject":"ann"`)

		title := func(stream, token string) string {
			return i.call("GET", "/watch/"+stream+"/title", token, "").want(200).body
		}
		if got := title(private, token); got != "<board>" {
			t.Errorf("the viewer is told the title %q", got)
		}
		if got := title(other, token) + title(private, "") + title(private, token+"x") + title(private, key); got != "" {
			t.Errorf("others are told %q", got)
		}
		unknown := i.call("GET", "/watch/st_none", "", "").want(200).body
		if got := i.call("GET", "/watch/"+private, "", "").body; got != strings.ReplaceAll(unknown, "st_none", private) {
			t.Errorf("the page of a private stream differs from that of an unknown one:\n%s", got)
		}
		time.Sleep(169 * time.Hour)
		if got := title(private, token); got != "" {
			t.Errorf("after the end of the link, its holder is told %q", got)
		}
	})
}

func TestThumbnailsOnThePages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startWithReader(t)
		scope, key := i.account()
		_, stranger := i.account()
		private, public := i.stream(key, `{"namespace":"private","hls_access":"never"}`), i.stream(key, `{"namespace":"<public>","public":true}`)
		i.pass(time.Minute, map[string][]string{"origin": {i.tokenID("publisher", key, `{"stream":"`+private+`"}`), i.tokenID("publisher", key, `{"stream":"`+public+`"}`)}})
		i.reportService("hls", hlsServer)
		i.open(testOperator, "").want(200).lacks("<img")
		i.reportService("worker", apitypes.ServiceReport{Kind: apitypes.TranscodeService})
		trail := i.call("GET", "/v1/changes", testOperator, "").body

		page := i.open(testOperator, "").lacks("eyJ")
		if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(policy, "img-src data: 'self' https://hls.example;") {
			t.Errorf("the policy is %s", policy)
		}
		source := page.finds(`<img src="operator(/thumbnail[^"]*` + private + `)"`)
		for _, a := range []answer{i.open(testOperator, source), i.visit(key, source)} {
			signed, _, _ := strings.Cut(strings.TrimPrefix(a.want(302).header.Get("Location"), "https://hls.example/t/"), "/")
			claims, _, err := i.s.docs.Snapshot().Verify(time.Now(), signed)
			if err != nil || fmt.Sprint(claims.Subscribe) != "private/.thumbnail.hang" || time.Until(claims.Expires) > thumbnailLife {
				t.Errorf("the token of a thumbnail has %+v, %v", claims, err)
			}
			i.call("POST", "/v1/tokens/refresh", signed, "{}").want(401)
		}
		i.open(readerKey, "").lacks(html.EscapeString(source))
		i.open(readerKey, source).want(404)
		i.open(readerKey, "/thumbnail?id="+public).want(302)
		i.visit(stranger, "/thumbnail?id="+public).want(404)
		if got := i.call("GET", "/v1/changes", testOperator, "").body; got != trail {
			t.Errorf("thumbnails are in the audit trail:\n%s", got)
		}

		watch := i.call("GET", "/watch/"+public, "", "")
		if got := watch.finds(`<title>(.*) –`) + " " + watch.finds(`og:image" content="(.*)"`); got != "<public> https://hls.example/"+scope+"/%3Cpublic%3E/thumbnail.jpg" {
			t.Errorf("the watch page has the title and poster %s", got)
		}
	})
}

func TestPagesOfAnAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := startWithReader(t)
		_, key := i.account()
		otherScope, otherKey := i.account()
		own, other := i.stream(key, `{"namespace":"ours"}`), i.stream(otherKey, `{"namespace":"theirs","public":true}`)
		i.pass(time.Minute, map[string][]string{"origin": {
			i.tokenID("publisher", key, `{"stream":"`+own+`"}`), i.tokenID("publisher", otherKey, `{"stream":"`+other+`"}`), i.tokenID("viewer", otherKey, `{"stream":"`+other+`"}`),
		}})
		for _, path := range []string{"", "/streams", "/streams?id=" + own, "/streams?id=" + other, "/viewer?id=" + own + "&subject=x"} {
			i.open(testOperator, path).want(200) // so that the caches have what operators see
			i.visit(key, path).lacks("theirs", otherScope, `method="post"`, `href="relays`, "Copies").reads("ours")
			for _, wrong := range []string{"", testOperator, key + "x"} {
				i.visit(wrong, path).want(401)
			}
			i.open(key, path).want(401)
		}
		i.visit(key, "").reads("Live 1 of 1", "Viewers 0")
		i.visit(key, "?q=theirs").reads("No stream was found")
		i.visit(key, "/streams?id="+other).reads("There is no stream")
		for _, path := range []string{"/viewer?subject=x&id=" + other, "/relays", "/accounts", "/audit", "/map"} {
			i.visit(key, path).want(404)
		}
	})
}
