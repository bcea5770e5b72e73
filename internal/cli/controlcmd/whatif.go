package controlcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

const whatIfAbout = `Runs the routing tables of a fleet in memory, makes a change, and says who is cut off,
which links gain how much, and what it costs. The real fleet is not touched. Changes
can be repeated and combined. It also says what affinity, steering by price, near
origins and cheapest trees would each save after the change.

With an operator's key, the load is the present one, from the control API. Without a
key, or with --streams, --mbps, --viewers or --watched-in, the load is an assumed one.
`

// whatIf is the command line of "moqmesh what-if".
type whatIf struct {
	*fleetCall
	file, changed    string
	streams, viewers int
	mbps             float64
	question         whatif.Question
	lostRegions      []string
	watchedIn        []string
	edits            []func(*whatif.Draft) error
}

func newWhatIf() *whatIf {
	c := &whatIf{fleetCall: newCall("moqmesh what-if", "FLEET.json", whatIfAbout)}
	f, q := c.flags, &c.question
	f.BoolVar(&c.json, "json", false, "print one JSON object")
	f.IntVar(&c.streams, "streams", 10, "`NUMBER` of streams")
	f.Float64Var(&c.mbps, "mbps", 5, "`RATE` of each stream in Mbit/s")
	f.IntVar(&c.viewers, "viewers", 100, "`NUMBER` of viewers at each edge")
	f.Var(cli.ListFlag(&c.watchedIn, ","), "watched-in", "only the edges of this `REGION` have viewers")
	f.StringVar(&c.changed, "with", "", "the fleet becomes what this `FILE` says")
	f.Var(cli.ListFlag(&q.Then.Lost, ","), "lose", "this `RELAY` fails")
	f.Var(cli.ListFlag(&c.lostRegions, ","), "lose-region", "all relays of this `REGION` fail")
	c.change("cut", "RELAY,RELAY", "the link between two relays fails", func(v []string) error {
		q.Then.Cut = append(q.Then.Cut, [2]string(v))
		return nil
	})
	c.change("move", "REGION,REGION=PERCENT", "viewers of the first region move to the second", func(v []string) error {
		share, err := parsePercent(v[2])
		q.Moves = append(q.Moves, whatif.Move{From: v[0], To: v[1], Share: share})
		return err
	})
	c.change("add-region", "REGION=EDGES", "a new region with so many edges", func(v []string) error {
		edges, err := strconv.Atoi(v[1])
		if err != nil || edges < 1 || edges > 1000 {
			return errors.New("want 1 to 1000 edges")
		}
		c.edits = slices.Insert(c.edits, 0, func(d *whatif.Draft) error { d.AddRegion(v[0], edges); return nil }) // other changes may name it
		return nil
	})
	c.edit("link-cost", "REGION,REGION=COST", "another route cost between two regions", func(d *whatif.Draft, v []string) error {
		d.SetLinkCost(v[0], v[1], v[2])
		return nil
	})
	c.edit("cost", "RELAY=COST", "another route cost of pulling from a relay", func(d *whatif.Draft, v []string) error { return d.SetRelayCost(v[0], v[1]) })
	c.edit("price", "REGION,REGION=PRICE", "another price of a gigabyte that the first region sends to the second", func(d *whatif.Draft, v []string) error {
		d.SetLinkPrice(v[0], v[1], v[2])
		return nil
	})
	c.edit("viewer-price", "REGION=PRICE", "another price of a gigabyte that a region sends to viewers", func(d *whatif.Draft, v []string) error {
		d.SetViewerPrice(v[0], v[1])
		return nil
	})
	c.addSteeringFlags()
	c.addTreesFlag()
	return c
}

// parsePercent returns a share, up to 1.
func parsePercent(s string) (float64, error) {
	percent, err := strconv.ParseFloat(strings.TrimSuffix(s, "%"), 64)
	if err != nil || !(percent > 0 && percent <= 100) {
		return 0, errors.New("want a percentage above 0, up to 100")
	}
	return percent / 100, nil
}

// change adds a flag whose value has the commas and equals signs of form. take gets what is between them.
func (c *whatIf) change(name, form, help string, take func(parts []string) error) {
	separator := func(r rune) bool { return r == ',' || r == '=' }
	shape := func(s string) string {
		return string(slices.DeleteFunc([]rune(s), func(r rune) bool { return !separator(r) }))
	}
	c.flags.Func(name, help+": `"+form+"`", func(value string) error {
		parts := strings.FieldsFunc(value, separator)
		if shape(value) != shape(form) || len(parts) != len(shape(form))+1 {
			return errors.New("want " + form)
		}
		for i := range parts {
			parts[i] = text.Trim(parts[i])
		}
		return take(parts)
	})
}

// edit adds a flag that changes the fleet file.
func (c *whatIf) edit(name, form, help string, do func(*whatif.Draft, []string) error) {
	c.change(name, form, help, func(parts []string) error {
		c.edits = append(c.edits, func(d *whatif.Draft) error { return do(d, parts) })
		return nil
	})
}

func (c *whatIf) Parse(args []string) error {
	rest, err := c.flags.ParseArgs(args, 1)
	switch {
	case err != nil:
		return err
	case len(rest) == 0:
		return c.flags.UsageErrorf("want %s", c.flags.Synopsis)
	case c.streams < 1 || c.viewers < 0 || !(c.mbps > 0 && c.mbps <= 1e5):
		return c.flags.UsageErrorf("want --streams of 1 or more, --viewers of 0 or more, and --mbps above 0, up to 100000")
	}
	c.file = rest[0]
	return nil
}

func (c *whatIf) Run(ctx context.Context, std cli.Streams) error {
	if err := c.readFiles(ctx); err != nil {
		return err
	}
	load, err := c.load(ctx)
	if err != nil {
		return err
	}
	answer, err := whatif.Ask(c.question)
	if err != nil {
		return c.flags.UsageErrorf("%w", err)
	}
	res := prediction{Load: load, Trouble: c.question.Now, Answer: answer}
	if c.json {
		return json.NewEncoder(std.Out).Encode(res)
	}
	return res.print(std.Out)
}

func readFleet(name string) ([]byte, *fleet.File, error) {
	doc, err := config.ReadFile(name)
	if err != nil {
		return nil, nil, err
	}
	f, err := fleet.Parse(doc)
	if found, ok := errors.AsType[fleet.Problems](err); ok {
		err = found.In(name)
	}
	return doc, f, err
}

// readFiles puts the fleet into the question, as it is and as it will be.
func (c *whatIf) readFiles(ctx context.Context) error {
	q := &c.question
	doc, f, err := readFleet(c.file)
	if q.File = f; err == nil && c.changed != "" {
		doc, _, err = readFleet(c.changed)
	}
	if err != nil {
		return err
	}
	draft, err := whatif.NewDraft(doc)
	if err != nil {
		return err
	}
	for _, edit := range c.edits {
		if err := edit(draft); err != nil {
			return c.flags.UsageErrorf("%w", err)
		}
	}
	if q.Changed, err = draft.File(); err != nil {
		return c.flags.UsageErrorf("%w", err)
	}
	if err := c.addJoined(ctx); err != nil {
		return err
	}
	for _, id := range c.lostRegions {
		i := slices.IndexFunc(q.Changed.Regions, func(r fleet.Region) bool { return r.ID == id })
		if i < 0 {
			return c.flags.UsageErrorf("the fleet has no region %q", id)
		}
		for _, n := range append([]fleet.Node{q.Changed.Regions[i].Origin}, q.Changed.Regions[i].Edges...) {
			q.Then.Lost = append(q.Then.Lost, n.ID)
		}
	}
	return c.checkRoundTrips()
}

func (c *whatIf) statesLoad() bool {
	return slices.ContainsFunc([]string{"streams", "mbps", "viewers", "watched-in"}, c.flags.Given)
}

func (c *whatIf) asksAPI() bool {
	return c.flags.Given("api") || c.key != "" || c.state != "" || !c.statesLoad() && os.Getenv(operatorKeyFile) != ""
}

// addJoined adds the relays that are in no file. An API of an earlier release has none, and answers 404.
func (c *whatIf) addJoined(ctx context.Context) error {
	if !c.asksAPI() {
		return nil
	}
	api, err := c.open()
	if err != nil {
		return err
	}
	members, err := api.Members(ctx)
	if err != nil && cli.ExitStatus(err) != cli.ExitNotFound {
		return err
	}
	var joined []fleet.Joined
	for _, m := range members {
		prices := fleet.NewStatedPrices(m.Prices.Viewers, m.Prices.WithinRegion, m.Prices.BetweenRegions)
		joined = append(joined, fleet.Joined{ID: m.ID, Region: m.Region, URL: m.URL, Prices: prices, Transit: m.Transit})
	}
	c.question.File, c.question.Changed = c.question.File.With(joined), c.question.Changed.With(joined)
	return nil
}

// load puts the load into the question, and says in words which it is.
func (c *whatIf) load(ctx context.Context) (string, error) {
	q := &c.question
	q.Load = whatif.EvenLoad(q.File, c.streams, c.mbps, c.viewers)
	even := fmt.Sprintf("assumed: %d viewers at each edge, %d streams of %g Mbit/s", c.viewers, c.streams, c.mbps)
	if c.watchedIn != nil {
		if err := q.Load.WatchOnlyIn(q.File, c.watchedIn); err != nil {
			return "", c.flags.UsageErrorf("%w", err)
		}
		even += ", watched only in " + strings.Join(c.watchedIn, ", ")
	}
	if !c.asksAPI() {
		return even, nil
	}
	api, err := c.open()
	if err != nil {
		return "", err
	}
	v, _, err := api.Fleet(ctx)
	if err != nil {
		return "", err
	}
	stated := q.RoundTrips
	q.RoundTrips = whatif.RoundTrips(v)
	maps.Copy(q.RoundTrips, stated)
	present, trouble, flows := whatif.Present(v)
	switch q.Now = trouble; {
	case c.statesLoad():
		return even, nil
	case !flows:
		return even + ", as the API reports no traffic on the links of edges", nil
	}
	for id, e := range present.Edges {
		if q.File.RegionOf(id) == "" && e.Viewers > 0 {
			return "", fmt.Errorf("the API has viewers at %q, which %s lacks: name the file in use, and the new one with --with", id, c.file)
		}
	}
	copies, err := api.Copies(ctx)
	if err == nil {
		present.AddCopies(q.File, copies.Copies, copies.Watched, audienceSizes(copies))
	} else if cli.ExitStatus(err) != cli.ExitNotFound { // as from an API of an earlier release
		return "", err
	}
	q.Load = present
	return "present, from the control API", nil
}
