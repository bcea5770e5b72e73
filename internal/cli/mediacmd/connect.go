package mediacmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/cli"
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

// ConnectAbout is what the help of every command that dials says of it.
const ConnectAbout = `
URL is the address of the relay: https:// (WebTransport), moqt:// (raw QUIC), wss://
or ws:// (WebSocket), http:// (like https://, and trusts the certificate that the relay
names there), tls:// (TCP), or tcp:// and unix:///path/of/socket?path=room (plain text).
Names of broadcasts are relative to its path. You can set it in MOQ_CONNECT instead, and
a token in MOQ_JWT, where other users of the machine cannot see it.
`

// severalAbout is what the help of commands that take several relays adds to it.
const severalAbout = `For several relays repeat URL, or separate them by spaces in MOQ_CONNECT.
` + renewalAbout

var listOfURLs = regexp.MustCompile(`,\s*(https?|moqt|wss?|tcp|tls|unix)://`)

var cameraURL = regexp.MustCompile(`(?i)^(rtsps?|rtmps?|srt)://`)

// cacheBytes bounds what a command keeps in memory beyond the newest groups.
const cacheBytes = 64 << 20

// Connection is how a command reaches the relay.
type Connection struct {
	flags     *cli.FlagSet
	URL       string
	several   bool     // the command takes more than one relay
	others    []string // URLs of those after the first
	jwt       string
	jwtFile   string // see addRenewal
	renewAt   string
	Protocols []string
	tls       certs.ClientConfig
	verbose   bool
}

// AddConnection adds the flags of a connection to a command's.
func AddConnection(f *cli.FlagSet) *Connection {
	c := &Connection{flags: f}
	f.StringVar(&c.URL, "connect", "", "`URL` of the relay, in place of the argument (MOQ_CONNECT)")
	f.StringVar(&c.jwt, "jwt", "", "`TOKEN` to present (MOQ_JWT)")
	f.Var(cli.ListFlag(&c.Protocols, ","), "protocol", "offer only this `VERSION`, such as moq-lite-05 or moq-transport-18; repeat or separate by commas")
	f.Var(cli.ListFlag(&c.tls.Roots, ""), "tls-root", "PEM `FILE` of CAs to trust; repeat for several")
	f.Var(cli.ListFlag(&c.tls.Fingerprints, ","), "tls-fingerprint", "trust only the certificate of this SHA-256 in `HEX`; repeat for several")
	f.BoolVar(&c.tls.Insecure, "tls-insecure", false, "trust every certificate")
	f.StringVar(&c.tls.Cert, "tls-cert", "", "PEM `FILE` of the client certificate")
	f.StringVar(&c.tls.Key, "tls-key", "", "PEM `FILE` of the client certificate's key")
	f.StringVar(&c.tls.HostName, "tls-host-name", "", "server `NAME` to send and verify in place of the URL's host")
	f.BoolVar(&c.verbose, "verbose", false, "log to standard error")
	return c
}

// addRelays is addConnection for a command that takes several relays.
func addRelays(f *cli.FlagSet) *Connection {
	c := AddConnection(f)
	c.several = true
	c.addRenewal()
	return c
}

// add takes the URL of a relay.
func (c *Connection) add(url string) {
	if c.URL != "" {
		c.others = append(c.others, url)
	} else {
		c.URL = url
	}
}

// parse reads a command line that begins with the URL, and returns the arguments behind it, at most max.
func (c *Connection) parse(args []string, max int) (rest []string, err error) {
	if rest, err = c.flags.ParseArgs(args, len(args)); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(rest, cameraURL.MatchString) {
		return nil, c.flags.UsageErrorf("unexpected argument: RTSP, RTMP and SRT sources need moqmesh-ingest --connect RELAY --pull NAME=URL")
	}
	if rest, err = c.Take(rest); err != nil {
		return nil, err
	}
	if len(rest) > max {
		shown, _, _ := strings.Cut(rest[max], "?") // behind it may be a token
		if strings.Contains(shown, "://") {
			shown = config.RedactURL(shown)
		}
		return nil, c.flags.UsageErrorf("unexpected argument %q", shown)
	}
	if listOfURLs.MatchString(c.URL) {
		return nil, c.flags.UsageErrorf("the relay's URL has another after a comma: give each as an argument")
	}
	if len(c.others) >= client.MaxRelays {
		return nil, c.flags.UsageErrorf("more than %d relays", client.MaxRelays)
	}
	return rest, nil
}

// Take removes the URL from the front of a command's arguments, if it is there.
func (c *Connection) Take(args []string) (rest []string, err error) {
	switch {
	case len(args) > 0 && strings.Contains(args[0], "://"):
		if c.URL != "" {
			return nil, c.flags.UsageErrorf("a URL is given twice: as an argument and by --connect")
		}
		c.URL, args = args[0], args[1:]
		for ; c.several && len(args) > 0 && strings.Contains(args[0], "://"); args = args[1:] {
			c.add(args[0])
		}
	case c.URL == "" && c.several && strings.Count(os.Getenv("MOQ_CONNECT"), "://") > 1:
		for url := range strings.FieldsSeq(config.Unwrap(os.Getenv("MOQ_CONNECT"))) {
			c.add(url)
		}
	case c.URL == "":
		c.URL = config.Unwrap(os.Getenv("MOQ_CONNECT"))
	}
	if c.URL == "" {
		found := ""
		if len(args) > 0 {
			shown, _, _ := strings.Cut(args[0], "?") // behind it is the token
			found = fmt.Sprintf("%q is ", shown)
		}
		return nil, c.flags.UsageErrorf("%sno URL of a relay: want one that begins with https://, http:// or another scheme", found)
	}
	return args, nil
}

// link returns the link to the relay, which is not dialled yet. once: it does not reconnect.
func (c *Connection) link(ctx context.Context, role lite.Role, once bool, stderr io.Writer) (*link, error) {
	con := newConsole(stderr)
	if once && len(c.others) > 0 {
		return nil, c.flags.UsageErrorf("--once goes with one relay only")
	}
	var err error
	cfg := client.Config{
		Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(cacheBytes)),
		Role:   role,
		Log:    con.log(c.verbose),
		Once:   once,

		FailUntrusted: true,
		Initial:       250 * time.Millisecond,
	}
	if err := c.configureRenewal(&cfg); err != nil {
		return nil, err
	}
	var urls []string
	for _, relay := range append([]string{c.URL}, c.others...) {
		target, err := c.withToken(relay)
		if err != nil {
			return nil, err
		}
		urls = append(urls, target)
	}
	if cfg.Versions, err = protocol.ParseVersions(c.Protocols); err != nil {
		return nil, c.flags.UsageErrorf("--protocol: %w", err)
	}
	if cfg.Dial, err = c.Dial(ctx); err != nil {
		return nil, err
	}
	return &link{urls: urls, cfg: cfg, con: con}, nil
}

// Dial says whom to trust.
func (c *Connection) Dial(ctx context.Context) (d transport.DialConfig, err error) {
	if d.TLS, err = certs.ClientTLS(ctx, c.tls); err != nil {
		return d, fmt.Errorf("TLS: %w", err)
	}
	return d, nil
}

// path is where names begin at the relay; "" = at its root.
func (c *Connection) path() string { return pathOf(c.URL) }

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

// Target is the URL with the token in it. Its errors show neither.
func (c *Connection) Target() (string, error) { return c.withToken(c.URL) }

func (c *Connection) withToken(relay string) (string, error) {
	u, err := transport.ParseURL(relay)
	if err != nil {
		return "", c.flags.UsageErrorf("the relay's URL: %w", err)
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
