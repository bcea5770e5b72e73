package archivecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/mediacmd"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/token"
)

const archiveAbout = `
URL is the address at which an archive listens, such as https://archive.example/. If a
proxy serves it below a path, include that; names of broadcasts are relative to any path
that follows. You can set URL in MOQMESH_ARCHIVE instead, and a token with the right to
rewind in MOQ_JWT.
`

// archiveClient is how a command reaches an archive.
type archiveClient struct {
	flags *cli.FlagSet
	base  *url.URL
	mount string // path at which a proxy serves the archive; connect takes it out of base
	name  string
	jwt   string
	tls   certs.ClientConfig
	http  *http.Client
}

func addArchive(f *cli.FlagSet, nameUsage string) *archiveClient {
	a := &archiveClient{flags: f}
	f.StringVar(&a.name, "name", "", nameUsage)
	f.StringVar(&a.jwt, "jwt", "", "`TOKEN` to present (MOQ_JWT)")
	f.Var(cli.ListFlag(&a.tls.Roots, ""), "tls-root", "PEM `FILE` of CAs to trust; repeat for several")
	f.BoolVar(&a.tls.Insecure, "tls-insecure", false, "trust every certificate")
	return a
}

// parse reads a command line whose only argument is the URL.
func (a *archiveClient) parse(args []string) error {
	rest, err := a.flags.ParseArgs(args, 1)
	if err != nil {
		return err
	}
	address, name := mediacmd.CutName(append(rest, config.Unwrap(os.Getenv("MOQMESH_ARCHIVE")))[0])
	if a.base, err = url.Parse(address); err != nil || a.base.Host == "" || a.base.Scheme != "http" && a.base.Scheme != "https" {
		return a.flags.UsageErrorf("no URL of an archive: want one that begins with https:// or http://")
	}
	a.jwt = strings.TrimSpace(cmp.Or(a.jwt, a.base.Query().Get("jwt"), config.Unwrap(os.Getenv("MOQ_JWT"))))
	if a.name, err = wire.ParsePath(cmp.Or(a.name, name)); err != nil {
		return a.flags.UsageErrorf("--name: %w", err)
	}
	return nil
}

// named reports whether --name or the URL's path names a broadcast.
func (a *archiveClient) named() bool { return token.Join(a.base.Path, a.name) != "" }

// connect finds the archive at the URL, before the first call. With needsName the rest of the URL or --name must name a
// broadcast.
func (a *archiveClient) connect(ctx context.Context, needsName bool) error {
	trust, err := certs.ClientTLS(ctx, a.tls)
	if err != nil {
		return fmt.Errorf("TLS: %w", err)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = trust
	a.http = &http.Client{Transport: transport}
	a.mount = a.findMount(ctx)
	a.base.Path = strings.TrimPrefix(a.base.Path, a.mount)
	if needsName && !a.named() {
		return a.flags.UsageErrorf("--name is missing: %s/ is the archive itself", a.mount)
	}
	return nil
}

// findMount returns the shortest prefix of the URL's path at which an archive answers, or "". An archive marks all its
// responses, so no token is needed, and none reaches the other applications behind a proxy.
func (a *archiveClient) findMount(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	path := strings.TrimSuffix(a.base.Path, "/") + "/"
	if path == "/" {
		return ""
	}
	direct := *a.http // a proxy may redirect its root to the archive
	direct.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	probe := url.URL{Scheme: a.base.Scheme, User: a.base.User, Host: a.base.Host}
	for segment := range strings.SplitSeq(path[:len(path)-1], "/") {
		probe.Path += segment + "/"
		res, err := direct.Do((&http.Request{Method: http.MethodHead, URL: new(probe)}).WithContext(ctx))
		if err != nil {
			continue // the call that follows reports a server that is down
		}
		_ = res.Body.Close()
		if res.Header.Get(apitypes.ArchiveHeader) != "" {
			return strings.TrimSuffix(probe.Path, "/")
		}
	}
	return ""
}

// address returns the URL of a route for the name.
func (a *archiveClient) address(route string, query url.Values) *url.URL {
	u := *a.base
	u.Path, u.RawPath, u.RawQuery = a.mount+"/"+route+"/"+token.Join(u.Path, a.name), "", query.Encode()
	return &u
}

// call makes a request. The caller closes the body of the response, whose status is 200.
func (a *archiveClient) call(ctx context.Context, method string, u *url.URL) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, u.String(), nil)
	if err != nil {
		return nil, err
	}
	if a.jwt != "" {
		r.Header.Set("Authorization", "Bearer "+a.jwt)
	}
	res, err := a.http.Do(r)
	if about, ok := errors.AsType[*url.Error](err); ok { // without the URL, which may hold user info
		return nil, fmt.Errorf("ask %s: %w", u.Host, about.Err)
	} else if err != nil || res.StatusCode == http.StatusOK {
		return res, err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode == http.StatusNotFound && res.Header.Get(apitypes.ArchiveHeader) == "" {
		return nil, fmt.Errorf("%s is not an archive: want the address in the setting listen of moqmesh-archive", u.Host)
	}
	if res.StatusCode == http.StatusMethodNotAllowed && method == http.MethodDelete {
		return nil, fmt.Errorf("%s does not delete: the archive is of 0.3.0, or a proxy refuses the method DELETE", u.Host)
	}
	reason, _ := io.ReadAll(io.LimitReader(res.Body, 300)) // the status says enough without
	detail := cmp.Or(strings.TrimSpace(string(reason)), res.Status)
	if res.StatusCode == http.StatusUnauthorized || res.StatusCode == http.StatusForbidden {
		right := `rewind, as from "moqmesh token sign --rewind"`
		if method == http.MethodDelete {
			right = `delete, as from "moqmesh token sign --publish '**/.rewind/*'"`
		}
		detail = "refused (" + detail + "): this needs a token with the right to " + right
	}
	return nil, controlapi.Problem{Status: res.StatusCode, Detail: detail}
}
