//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestThumbnailIsThePoster: the watch page shows the thumbnail of a private stream that is not transcoded, until the first frame.
func TestThumbnailIsThePoster(t *testing.T) {
	t.Parallel()
	const (
		poster = player + `.shadowRoot.querySelector("[part=poster]")`
		shown  = `!` + poster + `.hidden && ` + poster + `.naturalWidth === 96`
	)
	b := testbrowser.Shared(t)
	f := testfleet.New(t, testfleet.Options{TLS: true})
	stream := f.StartWithStream(t, controlapi.Fields{}).ID
	f.Transcoder.Set(testfleet.Settings{"thumbnails.broadcasts": "all", "thumbnails.size": 96}) // the default depends on the kernel
	f.StartServices(t, f.Ingest, f.HLS, f.Transcoder)
	seat := func() map[string]any {
		return f.Call(t, http.MethodPost, "/v1/tokens/viewer", f.Account, `{"stream":"`+stream+`"}`)
	}
	first := seat()
	address, _ := first["thumbnail"].(string)
	p := b.OpenURL(t, "watch", fmt.Sprintf("%s/watch/%s#token=%s", f.API, stream, first["token"]))
	answers := func(want string) {
		t.Helper()
		testproc.Eventually(t, fmt.Sprintf("the answer %q", want), func() error {
			body, err := testfleet.Get(address)
			if err != nil {
				body = err.Error()
			}
			if !strings.HasPrefix(body, want) {
				return fmt.Errorf("got %.100q", body)
			}
			return nil
		})
	}
	answers("404 Not Found: the broadcast is not live")
	p.Become(t, player+`.state === "offline" && `+poster+`.hidden`)

	key := f.Call(t, http.MethodPost, "/v1/streams/"+stream+"/keys", f.Account, "")["key"].(string)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-f", "flv", "rtmp://"+f.Ingest.Addr+"/live/"+key))
	awaitFrames(t, p)
	answers("\xff\xd8") // the start of a JPEG

	// A player whose relay does not answer gets no first frame.
	p.Evaluate(t, player+`.remove()`, nil)
	stuck := seat()
	stuck["relays"] = []any{map[string]any{"url": "https://" + testproc.FreeAddr(t) + "/"}}
	addPlayer(t, p, map[string]any{"api": f.API, "descriptor": stuck})
	p.Become(t, shown)
	p.Screenshot(t, "thumbnail")
	const own = "data:image/gif;base64,R0lGODlhAQABAAAAACH5BAEKAAEALAAAAAABAAEAAAICTAEAOw=="
	p.Evaluate(t, fmt.Sprintf(`%s.poster = %q`, player, own), nil)
	p.Become(t, fmt.Sprintf(`%s.src === %q`, poster, own))
	p.Evaluate(t, player+`.removeAttribute("poster")`, nil)
	p.Become(t, shown)
	p.Evaluate(t, fmt.Sprintf(`%s.token = %q`, player, seat()["token"]), nil)
	awaitFrames(t, p)
	p.Become(t, poster+`.hidden`)

	testproc.Terminate(t, f.Transcoder.Process)
	answers("503 Service Unavailable: no transcoder makes thumbnails of this broadcast")
	if log := p.Console(t); strings.Contains(log, "uncaught") || strings.Contains(log, "Content Security Policy") {
		t.Error(log)
	}
}
