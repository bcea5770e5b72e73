// Package tokencmd is "moqmesh token", which creates keys, and signs and verifies tokens.
package tokencmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/token"
)

// Command is "moqmesh token".
var Command = cli.Command{Name: "token", Summary: "create keys, sign and verify tokens", Main: tokenMain}

// tokenMain is "moqmesh token".
func tokenMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "generate", Summary: "create a signing key", Main: tokenGenerateMain},
		{Name: "sign", Summary: "sign a token", Main: tokenSignMain},
		{Name: "verify", Summary: "verify a token and print its claims", Main: tokenVerifyMain},
	}
	return cli.Dispatch(ctx, "moqmesh token", list, args, std)
}

// scopeFlags are the rights on a command line.
type scopeFlags struct {
	root                       string
	publish, subscribe, rewind []string
}

const patternAbout = `
A PATTERN selects paths below the root: "cam" is that path alone, "cam/*" are the paths
one segment below it, and "cam/**" is the path and everything below it.
`

func addScope(f *cli.FlagSet, whose string) *scopeFlags {
	s := &scopeFlags{}
	f.StringVar(&s.root, "root", "", "`PATH` that the patterns are relative to")
	f.Var(cli.ListFlag(&s.publish, ""), "publish", "`PATTERN` of what "+whose+" may publish; repeat for several")
	f.Var(cli.ListFlag(&s.subscribe, ""), "subscribe", "`PATTERN` of what "+whose+" may subscribe to; repeat for several")
	f.Var(cli.ListFlag(&s.rewind, ""), "rewind", "`PATTERN` of broadcasts whose recordings "+whose+" may watch; short for --subscribe 'PATTERN/.rewind/*'")
	return s
}

func (s *scopeFlags) scope() (scope token.Scope, err error) {
	scope.Root = token.Clean(s.root)
	if scope.Publish, err = token.ParsePatterns(s.publish); err != nil {
		return scope, fmt.Errorf("--publish: %w", err)
	}
	if scope.Subscribe, err = token.ParsePatterns(s.subscribe); err != nil {
		return scope, fmt.Errorf("--subscribe: %w", err)
	}
	recorded, err := token.ParsePatterns(s.rewind)
	if err != nil {
		return scope, fmt.Errorf("--rewind: %w", err)
	}
	for _, broadcasts := range recorded {
		replays, err := rights.Rewind(broadcasts)
		if err != nil {
			return scope, fmt.Errorf("--rewind: %w", err)
		}
		scope.Subscribe = append(scope.Subscribe, replays)
	}
	return scope, nil
}

const signAbout = `Prints a token that grants the rights given by the flags.
` + patternAbout

// tokenSignMain is "moqmesh token sign".
func tokenSignMain(_ context.Context, args []string, std cli.Streams) int {
	f := cli.NewFlags("moqmesh token sign", "", signAbout)
	keyFile := f.String("key", "", "`FILE` of the signing key; - = standard input")
	grant := addScope(f, "the holder")
	var expires expiry
	var issued date
	f.Var(&expires, "expires", "`TIME` at which the token expires: seconds since 1970, from now with a unit, such as 12h, or never (default: in a day, with --cluster in a year)")
	f.Var(&issued, "issued", "`TIME` at which the token was issued: seconds since 1970, or from now with a unit")
	cluster := f.Bool("cluster", false, "the holder is a relay of the cluster")
	signed, err := func() (string, error) {
		if _, err := f.ParseArgs(args, 0); err != nil {
			return "", err
		}
		if *keyFile == "" {
			return "", f.UsageErrorf("--key is missing")
		}
		scope, err := grant.scope()
		if err == nil && scope.Empty() {
			err = errors.New("--publish and --subscribe are missing: the token would grant nothing")
		}
		if err != nil {
			return "", f.UsageErrorf("%w", err)
		}
		key, err := readKey(*keyFile, std.In)
		if err != nil {
			return "", err
		}
		claims := token.Claims{Scope: scope, Expires: expires.or(time.Now(), *cluster), IssuedAt: time.Time(issued), Cluster: *cluster}
		signed, err := key.Sign(claims)
		if useless := claims.CheckTime(time.Now()); err == nil && useless != nil {
			fmt.Fprintf(std.Err, "%s: warning: no relay takes this token now: %v\n", f.Name(), useless)
		}
		all := slices.Concat(scope.Publish, scope.Subscribe)
		if i := slices.IndexFunc(all, token.Pattern.IsExact); err == nil && i >= 0 {
			fmt.Fprintf(std.Err, "%s: warning: %q also opens every path below it at moq-relay 0.22, and at a relay with auth.prefixes\n", f.Name(), all[i])
		}
		return signed, err
	}()
	if err == nil {
		fmt.Fprintln(std.Out, signed)
	}
	return cli.Report(std, f.Name(), err)
}

const verifyAbout = `Verifies a token and prints its claims as a JSON object.
Exits with status 3 if the token is not valid.
`

// tokenVerifyMain is "moqmesh token verify".
func tokenVerifyMain(_ context.Context, args []string, std cli.Streams) int {
	f := cli.NewFlags("moqmesh token verify", "", verifyAbout)
	keyFile := f.String("key", "", "`FILE` of the key, or of a set of keys; - = standard input, if --in names a file")
	in := f.String("in", "-", "`FILE` of the token; - = standard input")
	err := func() error {
		if _, err := f.ParseArgs(args, 0); err != nil {
			return err
		}
		switch {
		case *keyFile == "":
			return f.UsageErrorf("--key is missing")
		case *keyFile == "-" && *in == "-":
			return f.UsageErrorf("key and token cannot both come from standard input")
		}
		claims, err := verify(*keyFile, *in, std.In)
		if err != nil {
			return err
		}
		return json.NewEncoder(std.Out).Encode(claims)
	}()
	return cli.Report(std, f.Name(), err)
}

func verify(keyFile, tokenFile string, stdin io.Reader) (*claimsLine, error) {
	data, err := cli.ReadFile(keyFile, stdin, token.MaxKeyBytes)
	if err != nil {
		return nil, err
	}
	keys, err := token.ParseKeySet(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	signed, err := cli.ReadFile(tokenFile, stdin, token.MaxBytes)
	if err != nil {
		return nil, err
	}
	c, err := keys.Verify(time.Now(), text.Trim(string(signed)))
	if err != nil {
		return nil, err
	}
	return &claimsLine{
		Root: c.Root, Publish: c.Publish.Strings(), Subscribe: c.Subscribe.Strings(),
		Expires: unix(c.Expires), IssuedAt: unix(c.IssuedAt), NotBefore: unix(c.NotBefore),
		ID: c.ID, Subject: c.Subject, Cluster: c.Cluster,
	}, nil
}

// claimsLine is what verify prints; dates are seconds since 1970.
type claimsLine struct {
	Root      string   `json:"root"`
	Publish   []string `json:"publish,omitempty"`
	Subscribe []string `json:"subscribe,omitempty"`
	Expires   int64    `json:"exp,omitempty"`
	IssuedAt  int64    `json:"iat,omitempty"`
	NotBefore int64    `json:"nbf,omitempty"`
	ID        string   `json:"jti,omitempty"`
	Subject   string   `json:"sub,omitempty"`
	Cluster   bool     `json:"cluster,omitempty"`
}

func unix(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.Unix()
}

func readKey(name string, stdin io.Reader) (*token.Key, error) {
	data, err := cli.ReadFile(name, stdin, token.MaxKeyBytes)
	if err != nil {
		return nil, err
	}
	key, err := token.ParseKey(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return key, nil
}

// date is a point in time on a command line; zero = not given.
type date time.Time

// What seconds since 1970 are taken for: from 2001 on, and before the year 5000. Less was meant to count from
// now, more are milliseconds.
const minSeconds, maxSeconds = 1e9, 1e11

func (d *date) Set(written string) error {
	seconds, err := strconv.ParseInt(text.Trim(written), 10, 64)
	switch {
	case err == nil && seconds < minSeconds:
		return fmt.Errorf("as seconds since 1970 that is long past; with a unit, such as %ds, it counts from now", seconds)
	case err == nil && seconds > maxSeconds:
		return errors.New("more than seconds since 1970 can be: are these milliseconds?")
	case err == nil:
		*d = date(time.Unix(seconds, 0))
		return nil
	}
	ahead, err := config.ParseDuration(written)
	if err != nil {
		return errors.New("neither seconds since 1970 nor a duration such as 12h")
	}
	*d = date(time.Now().Add(ahead))
	return nil
}

// expiry is a date that may be "never".
type expiry struct {
	date
	never bool
}

func (e *expiry) Set(written string) error {
	e.never = text.Trim(written) == "never"
	if e.never {
		return nil
	}
	return e.date.Set(written)
}

// or returns the time, zero for never, or the default if none was given. A relay warns before the token of its cluster expires.
func (e *expiry) or(now time.Time, cluster bool) time.Time {
	switch given := time.Time(e.date); {
	case e.never:
		return time.Time{}
	case !given.IsZero():
		return given
	case cluster:
		return now.AddDate(1, 0, 0)
	}
	return now.Add(24 * time.Hour)
}

func (d *date) String() string { return "" }
