//go:build e2e

package access

import (
	"io"
	"net/http"
	"strings"
	"time"
)

// thumbnailPath follows the name of a broadcast at a relay.
const thumbnailPath = "/.thumbnail.hang"

// getsThumbnail: "Whoever may watch a broadcast over HLS may load its thumbnail."
func (c *credential) getsThumbnail(s *show) bool { return c.watches(s) && c.getsHLS() }

// thumbnailRun returns the run that the HLS server names with the thumbnail of a path; "" = it was refused. Only an answer
// without a token may be kept by shared caches.
func (s *site) thumbnailRun(path, jwt string) string {
	control := "public"
	if jwt != "" {
		path, control = "t/"+jwt+"/"+path, "private"
	}
	res, err := prober.Get(s.hls + "/" + path + "/thumbnail.jpg")
	if err != nil {
		return ""
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK || err != nil {
		return ""
	}
	const startOfImage = "\xff\xd8"
	if got := res.Header.Get("Cache-Control"); !strings.HasPrefix(got, control) || !strings.HasPrefix(string(body), startOfImage) {
		s.t.Errorf("a thumbnail has Cache-Control %q, want %s, and begins with %.2q", got, control, body)
	}
	return res.Header.Get("Moqmesh-Run")
}

func (t *trial) tryThumbnail(s *show) {
	c, path := t.token, s.path()
	shows := func(way, answer string) bool { return t.own(way, s, strings.Contains(answer, s.run)) }
	image, track := shows("thumbnail", t.thumbnailRun(path, c.jwt)), shows("thumbnail track", t.session.firstFrame(t.t.Context(), path+thumbnailPath, "thumbnail"))
	waits := c.anonymous && s.justOpened()
	if c.anonymous && (image || track) && s.lastPrivate > 0 && time.Since(s.stream().opened) < time.Minute { // the interval between two
		t.t.Errorf("LEAK: %s got a thumbnail of %s that may have been made in private", c, path)
	}
	t.expect("thumbnail", path, image, c.getsThumbnail(s) && (image || !waits))
	t.expect("thumbnail track", path, track, c.watches(s) && (track || !waits))
}

// tryThumbnailWithoutToken asks for a show's thumbnail as anybody. A new owner's address opens with the handover.
func (w *world) tryThumbnailWithoutToken(s *show) error {
	got := strings.Contains(w.thumbnailRun(s.path(), ""), s.run)
	if got && !s.stream().wasPublic {
		w.t.Fatalf("LEAK without a token: the thumbnail of %s, run %s, of the stream %s", s.path(), s.run, s.stream().id)
	}
	return w.compare("lasting thumbnail", s.path(), got, s.lasting() && (got || !s.stream().account.held(s.name) && !s.justOpened()))
}
