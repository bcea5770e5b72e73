package peers

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/moqmesh/moqmesh/moq/address"
)

// Key identifies a peer: its URL without query, fragment and user info, with scheme and host in lower case, without the
// default port, and with single slashes and none at the end. Spellings with the same key mean the same peer. It is not
// secret. The key of a Unix socket contains the path at the relay as "?path=".
type Key string

// longest is the maximum length of a peer's URL, in bytes.
const longest = 2048

var (
	errNoURL   = errors.New("not a URL with a host")
	errTooLong = fmt.Errorf("URL longer than %d bytes", longest)
)

// parseURL returns errors that do not contain s, which may hold a token.
func parseURL(s string) (*url.URL, error) {
	if len(s) > longest {
		return nil, errTooLong
	}
	u, err := address.Parse(s)
	if err != nil {
		return nil, err
	}
	if u.Hostname() == "" && u.Scheme != address.Unix {
		return nil, errNoURL
	}
	return u, nil
}

func keyOf(u *url.URL) Key {
	if u.Scheme == address.Unix {
		return socketKey(u)
	}
	host := strings.ToLower(u.Hostname())
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if p := u.Port(); p != "" && p != address.Port(u.Scheme) {
		host += ":" + p
	}
	return Key(u.Scheme + "://" + host + cleanPath(u.EscapedPath()))
}

// socketKey returns the key of a relay behind a Unix socket.
func socketKey(u *url.URL) Key {
	key := address.Unix + "://" + cleanPath(u.EscapedPath())
	room := url.URL{Path: cleanPath(u.Query().Get(roomOfSocket))}
	if room.Path != "/" {
		key += "?" + roomOfSocket + "=" + strings.NewReplacer("+", "%2B", "&", "%26", ";", "%3B").Replace(room.EscapedPath())
	}
	return Key(key)
}

// roomOfSocket is the query parameter with the root path, in the URL of a Unix socket.
const roomOfSocket = "path"

// cleanPath merges slashes and removes a trailing one; an empty path is "/". All relays have to agree on this, because
// the order of keys decides who dials.
func cleanPath(escaped string) string {
	var path strings.Builder
	for segment := range strings.SplitSeq(escaped, "/") {
		if segment != "" {
			path.WriteString("/" + segment)
		}
	}
	if path.Len() == 0 {
		return "/"
	}
	return path.String()
}

// host returns the host without the port; "" = a Unix socket.
func (k Key) host() string {
	u, err := url.Parse(string(k))
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// Dials reports which of two relays that discovered each other dials: the one with the lesser key. A relay does not
// dial itself.
func Dials(own, peer Key) bool { return own != "" && own < peer }
