package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/address"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// connectAbout is what the help of every command that dials says of it.
const connectAbout = `
URL is the address of the relay: https:// (WebTransport), moqt:// (raw QUIC), wss://
or ws:// (WebSocket), http:// (like https://, and trusts the certificate that the relay
names there), tls:// (TCP), or tcp:// and unix:///path/of/socket?path=room (plain text).
Names of broadcasts are relative to its path. You can set it in MOQ_CONNECT instead, and
a token in MOQ_JWT, where other users of the machine cannot see it.
`

// severalAbout is what the help of commands that take several relays adds to it.
const severalAbout = `For several relays repeat URL, or separate them by spaces in MOQ_CONNECT.
`

var listOfURLs = regexp.MustCompile(`,\s*(https?|moqt|wss?|tcp|tls|unix)://`)

// cacheBytes bounds what a command keeps in memory beyond the newest groups.
const cacheBytes = 64 << 20

// connection is how a command reaches the relay.
type connection struct {
	flags     *flagSet
	url       string
	several   bool     // the command takes more than one relay
	others    []string // URLs of those after the first
	jwt       string
	protocols []string
	tls       certs.ClientConfig
	verbose   bool
}

// addConnection adds the flags of a connection to a command's.
func addConnection(f *flagSet) *connection {
	c := &connection{flags: f}
	f.StringVar(&c.url, "connect", "", "`URL` of the relay, in place of the argument (MOQ_CONNECT)")
	f.StringVar(&c.jwt, "jwt", "", "`TOKEN` to present (MOQ_JWT)")
	f.Var(texts{&c.protocols, ","}, "protocol", "offer only this `VERSION`, such as moq-lite-05 or moq-transport-18; repeat or separate by commas")
	f.Var(texts{&c.tls.Roots, ""}, "tls-root", "PEM `FILE` of CAs to trust; repeat for several")
	f.Var(texts{&c.tls.Fingerprints, ","}, "tls-fingerprint", "trust only the certificate of this SHA-256 in `HEX`; repeat for several")
	f.BoolVar(&c.tls.Insecure, "tls-insecure", false, "trust every certificate")
	f.StringVar(&c.tls.Cert, "tls-cert", "", "PEM `FILE` of the client certificate")
	f.StringVar(&c.tls.Key, "tls-key", "", "PEM `FILE` of the client certificate's key")
	f.StringVar(&c.tls.HostName, "tls-host-name", "", "server `NAME` to send and verify in place of the URL's host")
	f.BoolVar(&c.verbose, "verbose", false, "log to standard error")
	return c
}

// addRelays is addConnection for a command that takes several relays.
func addRelays(f *flagSet) *connection {
	c := addConnection(f)
	c.several = true
	return c
}

// add takes the URL of a relay.
func (c *connection) add(url string) {
	if c.url != "" {
		c.others = append(c.others, url)
	} else {
		c.url = url
	}
}

// parse reads a command line that begins with the URL, and returns the arguments behind it, at most max.
func (c *connection) parse(args []string, max int) (rest []string, err error) {
	if rest, err = c.flags.parse(args, len(args)); err != nil {
		return nil, err
	}
	if rest, err = c.take(rest); err != nil {
		return nil, err
	}
	if len(rest) > max {
		shown, _, _ := strings.Cut(rest[max], "?") // behind it may be a token
		if strings.Contains(shown, "://") {
			shown = config.RedactURL(shown)
		}
		return nil, c.flags.wrong("unexpected argument %q", shown)
	}
	if listOfURLs.MatchString(c.url) {
		return nil, c.flags.wrong("the relay's URL has another after a comma: give each as an argument")
	}
	if len(c.others) >= client.MaxRelays {
		return nil, c.flags.wrong("more than %d relays", client.MaxRelays)
	}
	return rest, nil
}

// take removes the URL from the front of a command's arguments, if it is there.
func (c *connection) take(args []string) (rest []string, err error) {
	switch {
	case len(args) > 0 && strings.Contains(args[0], "://"):
		if c.url != "" {
			return nil, c.flags.wrong("a URL is given twice: as an argument and by --connect")
		}
		c.url, args = args[0], args[1:]
		for ; c.several && len(args) > 0 && strings.Contains(args[0], "://"); args = args[1:] {
			c.add(args[0])
		}
	case c.url == "" && c.several && strings.Count(os.Getenv("MOQ_CONNECT"), "://") > 1:
		for url := range strings.FieldsSeq(config.Unwrap(os.Getenv("MOQ_CONNECT"))) {
			c.add(url)
		}
	case c.url == "":
		c.url = config.Unwrap(os.Getenv("MOQ_CONNECT"))
	}
	if c.url == "" {
		found := ""
		if len(args) > 0 {
			shown, _, _ := strings.Cut(args[0], "?") // behind it is the token
			found = fmt.Sprintf("%q is ", shown)
		}
		return nil, c.flags.wrong("%sno URL of a relay: want one that begins with https://, http:// or another scheme", found)
	}
	return args, nil
}

// link returns the link to the relay, which is not dialled yet. once: it does not reconnect.
func (c *connection) link(ctx context.Context, role lite.Role, once bool, stderr io.Writer) (*link, error) {
	con := newConsole(stderr)
	if once && len(c.others) > 0 {
		return nil, c.flags.wrong("--once goes with one relay only")
	}
	var urls []string
	for _, relay := range append([]string{c.url}, c.others...) {
		target, err := c.withToken(relay)
		if err != nil {
			return nil, err
		}
		urls = append(urls, target)
	}
	var err error
	cfg := client.Config{
		Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(cacheBytes)),
		Role:   role,
		Log:    con.log(c.verbose),
	}
	if cfg.Versions, err = protocol.ParseVersions(c.protocols); err != nil {
		return nil, c.flags.wrong("--protocol: %w", err)
	}
	if cfg.Dial, err = c.dial(ctx); err != nil {
		return nil, err
	}
	return &link{urls: urls, cfg: cfg, once: once, con: con, upc: make(chan struct{})}, nil
}

// dial says whom to trust.
func (c *connection) dial(ctx context.Context) (d transport.DialConfig, err error) {
	if d.TLS, err = certs.ClientTLS(ctx, c.tls); err != nil {
		return d, fmt.Errorf("TLS: %w", err)
	}
	return d, nil
}

// path is where names begin at the relay; "" = at its root.
func (c *connection) path() string { return pathOf(c.url) }

func pathOf(relay string) string {
	u, err := transport.ParseURL(relay)
	switch {
	case err != nil:
		return "" // target says what is wrong with it
	case u.Scheme == address.Unix:
		return u.Query().Get("path")
	}
	return u.Path
}

// target is the URL with the token in it. Its errors show neither.
func (c *connection) target() (string, error) { return c.withToken(c.url) }

func (c *connection) withToken(relay string) (string, error) {
	u, err := transport.ParseURL(relay)
	if err != nil {
		return "", c.flags.wrong("the relay's URL: %w", err)
	}
	jwt := c.jwt
	if jwt == "" && !u.Query().Has("jwt") {
		jwt = config.Unwrap(os.Getenv("MOQ_JWT"))
	}
	if jwt = text.Trim(jwt); jwt != "" {
		q := u.Query()
		q.Set("jwt", jwt)
		u.RawQuery = q.Encode()
	}
	return u.String(), nil
}
