package control

import (
	"encoding/base64"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// submit posts a form of the operators' pages. site is where the browser says that it comes from.
func (i *instance) submit(key, site, action, form string) answer {
	i.t.Helper()
	return i.call("POST", "/operator/"+action, "", form, "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(":"+key)),
		"Content-Type", "application/x-www-form-urlencoded", "Sec-Fetch-Site", site)
}

func TestStreamForms(t *testing.T) {
	const reader, own = "ok_reader0123456789abcdef0123", "same-origin"
	cfg := settings(t)
	cfg.PublicURL, cfg.OperatorKeyFile = "https://live.example/api", write(t, "operators", testOperator+"\n"+reader+" ann read\n")
	i := start(t, cfg)
	scope, account := i.account()
	find := func(prefix, text string) string { return regexp.MustCompile(`\b` + prefix + `\w+`).FindString(text) }

	made := i.submit(testOperator, own, "add-stream", "record=on&namespace=%3Cb%3Ecam&scope="+scope).
		reads("&lt;b&gt;cam", "No ingest has reported", "private")
	stream, key := find("st_", made), find("sk_", made)
	i.call("POST", "/v1/tokens/ingest", key, "{}").want(200)
	i.reportRun(scope + "/<b>cam")
	page := i.open(testOperator, "/streams?id="+stream).reads("Start preview", "Play or download", "Withdraw")
	of := "stream=" + stream
	forms := map[string]string{
		"add-stream": "namespace=other&scope=" + scope, "add-key": of, "watch": of, "remove-key": of + "&item=" + find("key_", page),
		"recording": of + "&item=" + find("tl_", page), "remove-recording": of + "&item=" + find("tl_", page),
		"link": of + "&valid=1h", "change-stream": of + "&public=on", "remove-stream": of + "&confirm=on",
	}
	for action, form := range forms {
		i.submit(account, own, action, form).want(401)
		i.submit(reader, own, action, form).want(403)
		i.submit(testOperator, "cross-site", action, form).want(403)
		i.submit(testOperator, own, action, "").want(409)
		i.submit(testOperator, own, action, "stream=%ff").want(400)
	}
	for _, path := range []string{"", "/streams", "/streams?id=" + stream} {
		if body := i.open(reader, path).want(200).body; strings.Contains(body, `method="post"`) || strings.Contains(body, key) {
			t.Errorf("%s shows a reader an action or the key", path)
		}
	}
	for _, name := range []string{"", "a/*", "%3Cb%3Ecam", strings.Repeat("a", maxNamespace+1)} {
		i.submit(testOperator, own, "add-stream", "scope="+scope+"&namespace="+name).want(409)
	}

	for _, action := range []string{"watch", "add-key", "remove-key", "remove-recording"} {
		if a := i.submit(testOperator, own, action, forms[action]); a.status >= 400 {
			t.Fatalf("%s: %d %s", action, a.status, a.body)
		}
	}
	i.call("POST", "/v1/tokens/ingest", key, "{}").want(401)
	i.open(testOperator, "/streams?id="+stream).reads("being deleted")
	trail := i.call("GET", "/v1/changes", testOperator, "").want(200).body
	for _, part := range []string{`"add-stream"`, `"record":true`, `"viewer-token"`, `"add-stream-key"`, `"remove-stream-key"`, `"remove-timeline"`} {
		if strings.Count(trail, part) != 1 {
			t.Errorf("want %s once in the audit trail:\n%s", part, trail)
		}
	}

	full := i.stream(account, `{"namespace":"full","seats":0}`)
	i.submit(testOperator, own, "watch", "stream="+full).want(409)
}

func TestPageOfAnUnrecordedStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const warning = "should be recorded and is not"
		i := startStepped(t, settings(t))
		_, key := i.account()
		cam := i.stream(key, `{"namespace":"cam","record":true}`)
		if strings.Contains(i.open(testOperator, "/streams?id="+cam).reads(), warning) {
			t.Error("the page warns about an idle stream")
		}
		i.pass(2*time.Minute, map[string][]string{"origin": {i.tokenID("publisher", key, `{"stream":"`+cam+`"}`)}})
		i.open(testOperator, "/streams?id="+cam).reads(warning)
	})
}
