//go:build e2e

package up

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestOnlyThePages: with nothing but the pages, the operator of a new server shares a private stream, and finds out why it
// froze. It runs alone, because the relay of a busy machine would be a cause too.
func TestOnlyThePages(t *testing.T) {
	b, m := testbrowser.Shared(t), newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	key := strings.TrimSpace(golden.Read(t, m.dir+"/secrets/operator.key"))
	p := b.OpenURL(t, "operator", strings.Replace(strings.TrimSuffix(m.API, "/"), "//", "//:"+key+"@", 1)+"/operator")
	find := func(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }
	click := func(selector string) {
		t.Helper()
		p.Become(t, `document.readyState === "complete" && `+find(selector)+` !== null`)
		p.Click(t, selector)
	}
	copied := func(id string) (text string) {
		t.Helper()
		click("[data-copy=" + id + "]")
		p.Evaluate(t, `String(getSelection())`, &text)
		return text
	}
	p.Screenshot(t, "new")

	click("a#new")
	click("[name=record]")
	p.Evaluate(t, find("#namespace")+`.value = "town hall"`, nil)
	click("#create")
	encoder := testproc.Start(t, "ffmpeg", testmedia.Encoder(t, "600", "-f", "flv", copied("server")+"/"+copied("key")))
	p.Screenshot(t, "key")
	click("#stream")
	click("#link-subject")
	p.Evaluate(t, find("#link-subject")+`.value = "ann"`, nil)
	click("#create-link")
	link := copied("link")
	p.Screenshot(t, "link")

	const player = `document.querySelector("moq-player")`
	viewer := b.OpenURL(t, "viewer", link)
	viewer.Become(t, `document.title.startsWith("town hall")`)
	viewer.Screenshot(t, "watch")
	viewer.Become(t, player+`.stats?.frames > 60`)
	click("#stream")
	p.Become(t, find("#encoder")+`?.innerText.includes("H.264") === true`)

	// The encoder stands still until the viewer has seen three seconds of that.
	encoder.Signal(syscall.SIGSTOP)
	viewer.Become(t, `(() => {
		const { frames } = `+player+`.stats;
		if (frames !== window.seen?.frames) window.seen = { frames, at: performance.now() };
		return performance.now() - seen.at > 3000;
	})()`)
	encoder.Signal(syscall.SIGCONT)

	click(`nav a[href$="operator"]`)
	p.Become(t, find("[data-fault]")+`?.innerText.includes("Fault: encoder") === true`)
	p.Screenshot(t, "live")
	click("[data-fault] a")
	p.Become(t, find("#answer")+`?.dataset.place === "encoder" && `+find("#advice")+` !== null`)
	p.Become(t, find("#viewer-rows")+`?.innerText.includes("Fault: encoder") === true`)
	p.Screenshot(t, "stream")
	click("#viewer-rows a")
	p.Become(t, find("#viewer-title")+`?.innerText === "ann" && `+find("#answer")+`?.dataset.place === "encoder"`)
	p.Screenshot(t, "viewer")
	for _, page := range []testbrowser.Page{p, viewer} {
		if log := page.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "Content Security Policy") {
			t.Error(log)
		}
	}
}
