package ingest

import (
	"errors"
	"strings"

	"github.com/moqmesh/moqmesh/moq/transport"
)

// parseInner splits an entry of connect.inner. Both URLs end with a slash.
func parseInner(entry string) (public, inner string, err error) {
	public, inner, _ = strings.Cut(entry, "=")
	for _, u := range []*string{&public, &inner} {
		*u = strings.TrimRight(strings.TrimSpace(*u), "/") + "/"
		if _, err := transport.ParseURL(*u); err != nil || strings.Contains(*u, "?") || strings.HasPrefix(*u, "unix:") {
			return "", "", errors.New("want PUBLIC=INNER with two URLs that have a host and no query, such as https://relay.example/=tcp://127.0.0.1:4444/")
		}
	}
	return public, inner, nil
}

// innerURL returns the URL to dial for one that the control API has named.
func (c Config) innerURL(named string) string {
	for _, entry := range c.ConnectInner {
		if public, inner, err := parseInner(entry); err == nil && strings.HasPrefix(named, public) {
			return inner + named[len(public):]
		}
	}
	return named
}
