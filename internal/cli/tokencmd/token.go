package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/token"
)

// tokenMain is "moqmesh token".
func tokenMain(ctx context.Context, args []string, std streams) int {
	list := []command{
		{"generate", "create a signing key", tokenGenerateMain},
		{"sign", "sign a token", tokenSignMain},
		{"verify", "verify a token and print its claims", tokenVerifyMain},
	}
	return dispatch(ctx, "moqmesh token", list, args, std)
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

func addScope(f *flagSet, whose string) *scopeFlags {
	s := &scopeFlags{}
	f.StringVar(&s.root, "root", "", "`PATH` that the patterns are relative to")
	f.Var(texts{&s.publish, ""}, "publish", "`PATTERN` of what "+whose+" may publish; repeat for several")
	f.Var(texts{&s.subscribe, ""}, "subscribe", "`PATTERN` of what "+whose+" may subscribe to; repeat for several")
	f.Var(texts{&s.rewind, ""}, "rewind", "`PATTERN` of broadcasts whose recordings "+whose+" may watch; short for --subscribe 'PATTERN/.rewind/*'")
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
func tokenSignMain(_ context.Context, args []string, std streams) int {
	f := newFlags("moqmesh token sign", "", signAbout)
	keyFile := f.String("key", "", "`FILE` of the signing key; - = standard input")
	grant := addScope(f, "the holder")
	var expires, issued date
	f.Var(&expires, "expires", "`TIME` at which the token expires: seconds since 1970, or from now with a unit, such as 12h")
	f.Var(&issued, "issued", "`TIME` at which the token was issued, in the same forms")
	cluster := f.Bool("cluster", false, "the holder is a relay of the cluster")
	signed, err := func() (string, error) {
		if _, err := f.parse(args, 0); err != nil {
			return "", err
		}
		if *keyFile == "" {
			return "", f.wrong("--key is missing")
		}
		scope, err := grant.scope()
		if err == nil && scope.Empty() {
			err = errors.New("--publish and --subscribe are missing: the token would grant nothing")
		}
		if err != nil {
			return "", f.wrong("%w", err)
		}
		key, err := readKey(*keyFile, std.in)
		if err != nil {
			return "", err
		}
		claims := token.Claims{Scope: scope, Expires: time.Time(expires), IssuedAt: time.Time(issued), Cluster: *cluster}
		signed, err := key.Sign(claims)
		if useless := claims.CheckTime(time.Now()); err == nil && useless != nil {
			fmt.Fprintf(std.err, "%s: warning: no relay takes this token now: %v\n", f.Name(), useless)
		}
		return signed, err
	}()
	if err == nil {
		fmt.Fprintln(std.out, signed)
	}
	return report(std, f.Name(), err)
}

const verifyAbout = `Verifies a token and prints its claims as a JSON object.
Exits with status 3 if the token is not valid.
`

// tokenVerifyMain is "moqmesh token verify".
func tokenVerifyMain(_ context.Context, args []string, std streams) int {
	f := newFlags("moqmesh token verify", "", verifyAbout)
	keyFile := f.String("key", "", "`FILE` of the key, or of a set of keys; - = standard input, if --in names a file")
	in := f.String("in", "-", "`FILE` of the token; - = standard input")
	err := func() error {
		if _, err := f.parse(args, 0); err != nil {
			return err
		}
		switch {
		case *keyFile == "":
			return f.wrong("--key is missing")
		case *keyFile == "-" && *in == "-":
			return f.wrong("key and token cannot both come from standard input")
		}
		claims, err := verify(*keyFile, *in, std.in)
		if err != nil {
			return err
		}
		return json.NewEncoder(std.out).Encode(claims)
	}()
	return report(std, f.Name(), err)
}

func verify(keyFile, tokenFile string, stdin io.Reader) (*claimsLine, error) {
	data, err := readFile(keyFile, stdin, token.MaxKeyBytes)
	if err != nil {
		return nil, err
	}
	keys, err := token.ParseKeySet(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	signed, err := readFile(tokenFile, stdin, token.MaxBytes)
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
	data, err := readFile(name, stdin, token.MaxKeyBytes)
	if err != nil {
		return nil, err
	}
	key, err := token.ParseKey(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return key, nil
}

// readFile reads a file, or standard input for "-", of at most limit bytes.
func readFile(name string, stdin io.Reader, limit int64) ([]byte, error) {
	r := stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, text.FileError(err)
		}
		defer f.Close()
		r = f
	}
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("%s: more than %d bytes", name, limit)
	}
	return text.Decode(data), err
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

func (d *date) String() string { return "" }
