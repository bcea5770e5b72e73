package testbrowser

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Page is a tab, closed with the test that opened it.
type Page struct {
	b  *Browser
	id string
}

// Open opens one of the bundled pages with a query.
func (b *Browser) Open(t *testing.T, name string, query map[string]string) Page {
	t.Helper()
	values := url.Values{}
	for k, v := range query {
		values.Set(k, v)
	}
	return b.OpenURL(t, name, Site(t, name)+"/"+name+"?"+values.Encode())
}

// OpenURL opens any address; name is for messages and screenshots.
func (b *Browser) OpenURL(t *testing.T, name, address string) Page {
	t.Helper()
	p := Page{b: b, id: testproc.Unique(name)}
	p.must(t, request{Op: "open", URL: address, Limit: testproc.Timeout.Milliseconds()}, nil)
	t.Cleanup(func() {
		defer p.must(t, request{Op: "close"}, nil)
		if t.Failed() {
			var timeline string
			p.must(t, request{Op: "timeline"}, &timeline)
			t.Logf("console of page %s:\n%s", p.id, timeline)
			p.Screenshot(t, name+"-failed")
		}
	})
	return p
}

func (p Page) must(t *testing.T, r request, value any) {
	t.Helper()
	r.Page = p.id
	if err := p.b.do(r, value); err != nil {
		t.Fatalf("page %s: %s %s: %v", p.id, r.Op, r.Expression, err)
	}
}

// Wait waits until the JavaScript expression is true in the page, and stores its value.
func (p Page) Wait(t *testing.T, expression string, value any) {
	t.Helper()
	p.must(t, request{Op: "wait", Expression: expression, Limit: testproc.Timeout.Milliseconds()}, value)
}

// Become is like wait, for pages whose Content-Security-Policy forbids eval.
func (p Page) Become(t *testing.T, expression string) {
	t.Helper()
	testproc.Eventually(t, expression, func() error {
		var holds bool
		if err := p.b.do(request{Op: "evaluate", Page: p.id, Expression: expression}, &holds); err != nil || holds {
			return err
		}
		return testproc.ErrNotYet
	})
}

// Says waits until the page's status line contains a text.
func (p Page) Says(t *testing.T, text string) {
	t.Helper()
	testproc.Eventually(t, "the page says "+text, func() error { return p.Status(text) })
}

// Status returns an error unless the page's status line contains a text now.
func (p Page) Status(text string) error {
	var said string
	err := p.b.do(request{Op: "evaluate", Page: p.id, Expression: `document.getElementById("state").textContent`}, &said)
	if err == nil && !strings.Contains(said, text) {
		err = fmt.Errorf("%w: %q", testproc.ErrNotYet, said)
	}
	return err
}

// Evaluate stores the value of a JavaScript expression.
func (p Page) Evaluate(t *testing.T, expression string, value any) {
	t.Helper()
	p.must(t, request{Op: "evaluate", Expression: expression}, value)
}

// EvaluateInWorkers runs JavaScript in each worker that the page has now.
func (p Page) EvaluateInWorkers(t *testing.T, expression string) {
	t.Helper()
	p.must(t, request{Op: "evaluateInWorkers", Expression: expression}, nil)
}

// Reload waits until the page is there again: until then it shows what it did, and Chromium may never
// close a page that is about to be replaced.
func (p Page) Reload(t *testing.T) {
	t.Helper()
	p.must(t, request{Op: "reload"}, nil)
}

// Click clicks the element that a selector finds.
func (p Page) Click(t *testing.T, selector string) {
	t.Helper()
	p.must(t, request{Op: "click", Expression: selector}, nil)
}

// Press presses a key.
func (p Page) Press(t *testing.T, key string) {
	t.Helper()
	p.must(t, request{Op: "press", Expression: key}, nil)
}

// Emulate sets the colour scheme, "light" or "dark", and the width in pixels.
func (p Page) Emulate(t *testing.T, scheme string, width int64) {
	t.Helper()
	p.must(t, request{Op: "look", Expression: scheme, Limit: width}, nil)
}

// Hide minimizes the page's window, or brings it back.
func (p Page) Hide(t *testing.T, on bool) {
	t.Helper()
	p.must(t, request{Op: map[bool]string{true: "hide", false: "show"}[on]}, nil)
}

// Throttle makes the page's main thread a number of times slower; 1 ends that.
func (p Page) Throttle(t *testing.T, times int64) {
	t.Helper()
	p.must(t, request{Op: "throttle", Limit: times}, nil)
}

// CollectGarbage runs Chromium's garbage collector on the page.
func (p Page) CollectGarbage(t *testing.T) {
	t.Helper()
	p.must(t, request{Op: "collectGarbage"}, nil)
}

// AriaSnapshot returns what a screen reader is given of the page.
func (p Page) AriaSnapshot(t *testing.T) (text string) {
	t.Helper()
	p.must(t, request{Op: "speak"}, &text)
	return text
}

// Console returns the page's messages so far, each on a line that begins with its level or "uncaught".
func (p Page) Console(t *testing.T) (text string) {
	t.Helper()
	p.must(t, request{Op: "console"}, &text)
	return text
}

// Screenshot leaves a picture of the page among the test's artifacts (go test -artifacts).
func (p Page) Screenshot(t *testing.T, name string) {
	t.Helper()
	path := filepath.Join(t.ArtifactDir(), name+".png")
	p.must(t, request{Op: "screenshot", Path: path}, nil)
	t.Logf("screenshot: %s", path)
}
