package conf

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// maxDestinations bounds push.to.
const maxDestinations = 1000

// Push says where broadcasts are restreamed to.
type Push struct {
	To   []string `key:"to" flag:"push" secret:"yes" reload:"live" help:"broadcasts to restream, each as NAME=URL, such as cam.hang=rtmps://HOST/APP/KEY; also rtmp"`
	Root string   `key:"root" help:"PEM file of authorities to trust for rtmps instead of the system's"`
}

// Destination is an RTMP server to which a broadcast is sent. It is comparable.
type Destination struct {
	Broadcast string
	// Server is the URL up to the application, and Key the name of the stream there. Both can hold secrets.
	Server, Key string
	// Host is for logs and metrics.
	Host string
}

// Destinations parses To. Its errors hold no part of a URL.
func (p Push) Destinations() (all []Destination, err error) {
	if len(p.To) > maxDestinations {
		return nil, fmt.Errorf("want at most %d destinations", maxDestinations)
	}
	for i, entry := range p.To {
		d, err := parseDestination(entry)
		if err == nil && slices.ContainsFunc(all, func(o Destination) bool { return o.Server == d.Server && o.Key == d.Key }) {
			err = errors.New("an earlier entry has the same URL")
		}
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", i+1, err)
		}
		all = append(all, d)
	}
	return all, nil
}

// parseDestination splits a URL as OBS and ffmpeg do: the key is what follows the last slash of the path, with the query.
// If the path is only the application, that keeps the query up to a slash, as in "live2?backup=1/KEY".
// A key that has slashes itself can follow a "#" instead.
func parseDestination(entry string) (d Destination, err error) {
	malformed := errors.New("want NAME=rtmp://HOST/APP/KEY, or rtmps")
	name, address, _ := strings.Cut(entry, "=")
	if d.Broadcast, err = wire.ParsePath(strings.TrimSpace(name)); err != nil || d.Broadcast == "" || strings.Contains(name, "://") {
		return Destination{}, malformed
	}
	if strings.Contains(d.Broadcast, "*") {
		return Destination{}, errors.New("want the name of one broadcast, not a pattern")
	}
	d.Server, d.Key, _ = strings.Cut(strings.TrimSpace(address), "#")
	if path, _, _ := strings.Cut(d.Server, "?"); d.Key == "" && strings.Count(path, "/") > 3 {
		slash := strings.LastIndexByte(path, '/')
		d.Server, d.Key = d.Server[:slash], d.Server[slash+1:]
	} else if query, key, ok := strings.Cut(d.Server[len(path):], "/"); d.Key == "" && ok {
		d.Server, d.Key = path+query, key
	}
	u, err := url.Parse(d.Server)
	if err != nil || u.Scheme != "rtmp" && u.Scheme != "rtmps" || u.Hostname() == "" || strings.Trim(u.Path, "/") == "" {
		return Destination{}, malformed
	}
	if u.User != nil {
		return Destination{}, errors.New("logins with a user and a password are not supported: use the server's stream key")
	}
	d.Host = u.Host
	return d, nil
}
