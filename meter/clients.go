package meter

import (
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// clients creates the clients of a task.
type clients struct {
	apiURLs          []*url.URL
	adminURL         string
	apiKey, adminKey func() string
	transport        http.RoundTripper
}

func (c clients) apis() (all []*controlapi.Client) {
	for _, base := range c.apiURLs {
		all = append(all, &controlapi.Client{
			Base: base, CurrentKey: c.apiKey, Transport: c.transport, MaxAnswer: heartbeat.MaxReply,
		})
	}
	return all
}

func (c clients) relay() *admin.Client {
	return &admin.Client{URL: c.adminURL, Key: c.adminKey, HTTP: &http.Client{
		Transport:     c.transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}
