package meter

import (
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// clients creates the clients of a task. Each has its own connections, so that a slow task delays no other.
type clients struct {
	apiURLs          []*url.URL
	adminURL         string
	apiKey, adminKey func() string
	transport        http.RoundTripper // nil = the network
}

func (c clients) apis() (all []*controlapi.Client) {
	for _, base := range c.apiURLs {
		all = append(all, &controlapi.Client{
			Base: base, CurrentKey: c.apiKey, Transport: c.newTransport(), MaxAnswer: heartbeat.MaxReply,
		})
	}
	return all
}

func (c clients) relay() *admin.Client {
	return &admin.Client{URL: c.adminURL, Key: c.adminKey, HTTP: &http.Client{
		Transport:     c.newTransport(),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (c clients) newTransport() http.RoundTripper {
	if c.transport != nil {
		return c.transport
	}
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConnsPerHost = 1
	return t
}
