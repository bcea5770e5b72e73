package mediabench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// viewer is a player without a decoder, with connections of its own. It accepts gzip, as browsers do.
type viewer struct{ *http.Client }

func newViewer(http2 bool) viewer {
	jar, _ := cookiejar.New(nil) // it has no error
	//nolint:gosec // the servers are ours, on loopback
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: http2, MaxIdleConnsPerHost: 4}
	return viewer{&http.Client{Transport: transport, Jar: jar}}
}

// get copies a body, and returns its size and its URL after redirects.
func (v viewer) get(ctx context.Context, u *url.URL, to io.Writer) (int64, *url.URL, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return 0, nil, err
	}
	res, err := v.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode != http.StatusOK {
		return 0, nil, fmt.Errorf("%s: %s", u, res.Status)
	}
	n, err := io.Copy(to, res.Body)
	return n, res.Request.URL, err
}

// attribute returns the value of an attribute in a line; "" = it has none.
func attribute(line, name string) string {
	_, value, _ := strings.Cut(line, name+"=")
	value, _, _ = strings.Cut(value, ",")
	return strings.Trim(value, "\"\n")
}

// renditions returns the media playlists of a multivariant one, the video last.
func (v viewer) renditions(ctx context.Context, address string) (all []*url.URL, err error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	var text strings.Builder
	if _, u, err = v.get(ctx, u, &text); err != nil {
		return nil, err
	}
	for line := range strings.Lines(text.String()) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "#EXT-X-MEDIA:") {
			line = attribute(line, "URI")
		}
		if rendition, err := u.Parse(line); err == nil && line != "" && line[0] != '#' {
			all = append(all, rendition)
		}
	}
	if len(all) == 0 {
		return nil, errors.New("no rendition")
	}
	return all, nil
}

// playlist is what a viewer needs of a media playlist.
type playlist struct {
	parts            []string
	sequence, part   int // of the next part
	real             int // segments that are no gaps
	target, holdBack float64
}

func parsePlaylist(text string) (p playlist) {
	for line := range strings.Lines(text) {
		switch tag, value, _ := strings.Cut(strings.TrimSpace(line), ":"); tag {
		case "#EXT-X-MEDIA-SEQUENCE":
			p.sequence, _ = strconv.Atoi(value) // a wrong number fails the next request
		case "#EXT-X-PART":
			p.parts, p.part = append(p.parts, attribute(value, "URI")), p.part+1
		case "#EXTINF":
			p.sequence, p.part, p.real = p.sequence+1, 0, p.real+1
		case "#EXT-X-GAP":
			p.real--
		case "#EXT-X-PART-INF":
			p.target, _ = strconv.ParseFloat(attribute(value, "PART-TARGET"), 64)
		case "#EXT-X-SERVER-CONTROL":
			p.holdBack, _ = strconv.ParseFloat(attribute(value, "PART-HOLD-BACK"), 64)
		}
	}
	return p
}

func (v viewer) playlist(ctx context.Context, u *url.URL) (playlist, error) {
	var text strings.Builder
	_, _, err := v.get(ctx, u, &text)
	return parsePlaylist(text.String()), err
}

// firstPlaylist measures what the first viewer of a broadcast waits for.
func firstPlaylist(ctx context.Context, address string) (r Result, err error) {
	v, began := newViewer(true), time.Now()
	defer v.CloseIdleConnections()
	all, err := v.renditions(ctx, address)
	if err != nil {
		return r, err
	}
	p, err := v.playlist(ctx, all[len(all)-1])
	return Result{FirstPlaylist: time.Since(began), Segments: p.real, HoldBack: p.holdBack / p.target}, err
}

// audience is viewers who follow the live edge.
type audience struct {
	stop func()

	mu    sync.Mutex
	tally tally
	first map[string]time.Time // when a part first arrived, by its path
}

type tally struct {
	bytes   int64
	delays  []time.Duration // of each part, after its first arrival
	errors  int
	lastErr error
}

// WatchHLS lets viewers follow a multivariant playlist until stop is called. They arrive over two seconds. take returns the bytes of
// media and the last error since the call before.
func WatchHLS(ctx context.Context, address string, viewers int, http2 bool) (take func() (int64, error), stop func()) {
	a := newAudience(ctx, address, viewers, http2)
	return func() (int64, error) {
		got := a.take()
		return got.bytes, got.lastErr
	}, a.stop
}

// newAudience lets viewers arrive over half of rampTime. They use HTTP/2 only with TLS.
func newAudience(ctx context.Context, address string, viewers int, http2 bool) *audience {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	a := &audience{stop: func() { cancel(); watching.Wait() }, first: make(map[string]time.Time)}
	for i := range viewers {
		watching.Go(func() {
			v := newViewer(http2)
			defer v.CloseIdleConnections()
			for wait := rampTime / 2 * time.Duration(i) / time.Duration(viewers); timing.Sleep(ctx, wait) == nil; wait = time.Second {
				all, err := v.renditions(ctx, address)
				a.fail(err)
				var following sync.WaitGroup
				for _, u := range all {
					following.Go(func() { a.keepFollowing(ctx, v, u) })
				}
				following.Wait()
			}
		})
	}
	return a
}

func (a *audience) keepFollowing(ctx context.Context, v viewer, u *url.URL) {
	for wait := time.Duration(0); timing.Sleep(ctx, wait) == nil && ctx.Err() == nil; wait = time.Second {
		a.fail(a.follow(ctx, v, u))
	}
}

// follow reloads a playlist with blocking requests, and reads each new part, as hls.js does.
func (a *audience) follow(ctx context.Context, v viewer, u *url.URL) error {
	p, err := v.playlist(ctx, u)
	for err == nil {
		if len(p.parts) == 0 {
			return errors.New("a playlist without parts")
		}
		last, reload := p.parts[len(p.parts)-1], *u
		reload.RawQuery = strings.TrimPrefix(fmt.Sprintf("%s&_HLS_msn=%d&_HLS_part=%d", u.RawQuery, p.sequence, p.part), "&")
		if p, err = v.playlist(ctx, &reload); err != nil {
			break
		}
		for _, name := range p.parts[slices.Index(p.parts, last)+1:] {
			part, err := u.Parse(name)
			if err != nil {
				return err
			}
			n, _, err := v.get(ctx, part, io.Discard)
			if err != nil {
				return err
			}
			a.arrived(part.Path, n)
		}
	}
	return err
}

func (a *audience) arrived(path string, bytes int64) {
	now := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.first[path].IsZero() {
		a.first[path] = now
	}
	a.tally.bytes += bytes
	a.tally.delays = append(a.tally.delays, max(now.Sub(a.first[path]), 0))
}

func (a *audience) fail(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.tally.errors, a.tally.lastErr = a.tally.errors+1, err
	}
}

// take returns the tally since the last call.
func (a *audience) take() (t tally) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, a.tally = a.tally, tally{}
	return t
}
