package mediacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/topology"
)

const routesAbout = `Prints where a relay pulls each broadcast from, at which cost, and the rule that
decided. With --why it prints every route of one broadcast: the cost that the neighbour
sent, the price of the link to it and who set that price, and the sums that were
compared. Exits with status 4 if the relay has no route to the broadcast.

URL is the relay's internal listener (internal.listen), by default
http://127.0.0.1:4480. In a browser, /routes on the same listener is a page.
`

// internalURL is where the files in configs/ have the internal listener.
const internalURL = "http://127.0.0.1:4480"

// Bounds on an answer.
const (
	routesTime  = 30 * time.Second
	routesBytes = 256 << 20
)

// routes is the command line of "moqmesh routes".
type routes struct {
	flags *cli.FlagSet
	base  *url.URL
	query topology.Query
	json  bool
}

func newRoutes() *routes {
	f := cli.NewFlags("moqmesh routes", "[URL]", routesAbout)
	r := &routes{flags: f}
	f.StringVar(&r.query.Why, "why", "", "explain the broadcast `NAME`")
	f.StringVar(&r.query.Prefix, "prefix", "", "list the broadcasts at and below `PATH`")
	f.IntVar(&r.query.Limit, "limit", topology.DefaultLimit, "list at most `N` broadcasts")
	f.BoolVar(&r.json, "json", false, "print the relay's answer as JSON")
	return r
}

func (r *routes) Parse(args []string) error {
	rest, err := r.flags.ParseArgs(args, 1)
	if err != nil {
		return err
	}
	at := internalURL
	if len(rest) > 0 {
		at = rest[0]
	}
	if at = text.Trim(at); !strings.Contains(at, "://") {
		at = "http://" + at
	}
	if r.base, err = text.WebURL(at); err != nil {
		return r.flags.UsageErrorf("the address is not a URL of a relay's internal listener")
	}
	if _, err := topology.ParseQuery(r.query.Values()); err != nil {
		return r.flags.UsageErrorf("%w", err)
	}
	return nil
}

func (r *routes) Run(ctx context.Context, std cli.Streams) error {
	doc, err := r.ask(ctx)
	if err != nil {
		return err
	}
	var d topology.Routes
	if err := json.Unmarshal(doc, &d); err != nil {
		return fmt.Errorf("read the answer of %s: %w", r.base.Host, err)
	}
	switch {
	case r.json:
		_, err = std.Out.Write(doc)
	case d.Why != nil:
		err = printWhy(std.Out, *d.Why)
	default:
		err = printRoutes(std.Out, d)
	}
	if err == nil && d.Why != nil && len(d.Why.Candidates) == 0 {
		return cli.NotFoundError(fmt.Sprintf("no route to %s is known", topology.Printable(d.Why.Name)))
	}
	return err
}

// ask fetches the document.
func (r *routes) ask(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, routesTime)
	defer cancel()
	q := r.query.Values()
	q.Set("format", "json")
	at := r.base.JoinPath("routes")
	at.RawQuery = q.Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, at.String(), nil)
	if err != nil {
		return nil, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	doc, err := io.ReadAll(io.LimitReader(res.Body, routesBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the answer of %s: %w", r.base.Host, err)
	case res.StatusCode == http.StatusNotFound:
		return nil, fmt.Errorf("%s has no /routes: is it the internal listener of a moqmesh relay?", r.base.Host)
	case res.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s answers %s", r.base.Host, res.Status)
	case len(doc) > routesBytes:
		return nil, fmt.Errorf("%s answers more than %d bytes: lower --limit", r.base.Host, routesBytes)
	}
	return doc, nil
}
