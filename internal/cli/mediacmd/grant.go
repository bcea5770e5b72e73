package mediacmd

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/address"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// probeTimeout is how long a publisher waits for the relay's verdict on its name before it goes ahead.
const probeTimeout = 5 * time.Second

// checkGrant finds out whether the name may be published: moq-lite has no message that refuses an announcement. A token that covers
// the name settles it, unless the name may be another stream's. Otherwise the relay is asked, since it may grant more than the token
// says. That takes a second session, which publishers without a token open only with --media.
func (p *publish) checkGrant(ctx context.Context, l *link, c *client.Client) error {
	u, err := transport.ParseURL(c.URL())
	if err != nil {
		return err
	}
	jwt, path := u.Query().Get("jwt"), token.Clean(pathOf(c.URL())+"/"+p.name)
	granted, readable := publishClaims(jwt)
	ask := sync.OnceValue(func() error {
		return probe(ctx, *u, path, client.Config{Dial: l.cfg.Dial.Again(c.Transport), Role: lite.RolePublisher})
	})
	refused := func() bool { return client.Refused(ask()) }
	stream := rights.Stream(token.Scope{Publish: granted})
	switch {
	case replay.Within(path) && refused():
		return fmt.Errorf("%w %q: the segment %s is reserved for recordings", cli.ErrNotGranted, path, replay.Segment)
	case sidepath.Reserved(path) != "" && refused():
		return fmt.Errorf("%w %q: the segment %s is reserved for transcoders", cli.ErrNotGranted, path, sidepath.Reserved(path))
	case stream != "" && strings.HasPrefix(path, stream+"/") && outside(ask()):
		return fmt.Errorf("%w %q: it belongs to another stream than the token, which is for %q", cli.ErrNotGranted, path, stream)
	case readable && !granted.Match(path) && (granted.At(path) != nil || refused()): // the relay accepts a session above the grant
		err := fmt.Errorf("%w %q: the token grants %q", cli.ErrNotGranted, path, granted.Strings())
		if granted.AsPrefixes().Match(path) {
			err = fmt.Errorf("%w; %s", err, auth.PrefixesAdvice)
		}
		return err
	case jwt == "" && p.media && refused():
		return fmt.Errorf("%w %q without a token", cli.ErrNotGranted, path)
	}
	return nil
}

// outside reports whether the relay has refused a valid token for the path of the session.
func outside(err error) bool {
	return client.Refused(err) && strings.Contains(err.Error(), auth.CodePath)
}

// publishClaims returns the absolute paths that a token claims the right to publish, without verifying it.
func publishClaims(jwt string) (granted token.Patterns, ok bool) {
	_, rest, _ := strings.Cut(jwt, ".")
	rest, _, _ = strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(rest)
	var claims struct {
		Root         string
		Publish, Put stringList
	}
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return nil, false
	}
	if claims.Put != nil {
		granted, err = token.ParseSuffixes(claims.Put)
	} else {
		granted, err = token.ParsePatterns(claims.Publish)
	}
	return granted.Under(claims.Root), err == nil && len(granted) > 0
}

// stringList is a JSON array of strings, or a single one.
type stringList []string

func (l *stringList) UnmarshalJSON(b []byte) error {
	if b[0] == '"' {
		*l = make(stringList, 1)
		return json.Unmarshal(b, &(*l)[0])
	}
	return json.Unmarshal(b, (*[]string)(l))
}

// probe opens a session at path, and returns why it has ended. It ends the session itself once the relay asks for announcements,
// which it does only after it has accepted it.
func probe(ctx context.Context, u url.URL, path string, cfg client.Config) error {
	if u.Scheme == address.Unix {
		q := u.Query()
		q.Set("path", path)
		u.RawQuery = q.Encode()
	} else {
		u.Path, u.RawPath = "/"+path, ""
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	cfg.Origin, cfg.Counters = moq.NewOrigin(session.RandomID(), moq.NewCache(0)), new(session.Counters)
	c, err := client.Dial(ctx, u.String(), cfg)
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case err := <-ended:
			return err
		case <-tick.C:
			if cfg.Counters.Control.Received[session.ClassAnnounce].Load() > 0 {
				cancel()
			}
		}
	}
}
