package mediacmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const fetchAbout = `Prints the frames of one group, one per line: the group that --group names, or the
newest one. A group that is still open is printed until it ends.
` + ConnectAbout

// fetch is the command line of "moqmesh fetch".
type fetch struct {
	flags *cli.FlagSet
	conn  *Connection

	name, track  string
	raw, json    bool
	group, frame uint64
	timeout      time.Duration
}

func newFetch() *fetch {
	f := cli.NewFlags("moqmesh fetch", "URL", fetchAbout)
	c := &fetch{flags: f, conn: AddConnection(f)}
	f.StringVar(&c.name, "name", "", "`PATH` of the broadcast")
	f.StringVar(&c.track, "track", synthetic.Track, "`NAME` of the track")
	f.Uint64Var(&c.group, "group", 0, "print group `N` and not the newest one")
	f.Uint64Var(&c.frame, "frame", 0, "start at frame `N` of the group that --group names")
	f.BoolVar(&c.raw, "raw", false, "print payloads without line ends")
	f.BoolVar(&c.json, "json", false, "print a JSON object for each frame, without its payload")
	f.DurationVar(&c.timeout, "timeout", 10*time.Second, "time limit for everything; 0 = none")
	return c
}

func (c *fetch) Parse(args []string) error {
	_, err := c.conn.parse(args, 0)
	if err != nil {
		return err
	}
	switch {
	case c.name == "":
		return c.flags.UsageErrorf("--name is missing")
	case c.raw && c.json:
		return c.flags.UsageErrorf("--raw and --json exclude each other")
	case c.timeout < 0:
		return c.flags.UsageErrorf("--timeout is negative")
	case c.flags.Given("frame") && !c.flags.Given("group"):
		return c.flags.UsageErrorf("--frame needs --group")
	}
	if c.name, err = wire.CleanPath(c.name); err != nil {
		return c.flags.UsageErrorf("--name: %w", err)
	}
	return nil
}

func (c *fetch) Run(ctx context.Context, std cli.Streams) error {
	l, err := c.conn.link(ctx, lite.RoleSubscriber, true, std.Err)
	if err != nil {
		return err
	}
	l.cfg.Expect = []string{c.name}
	p := &printer{w: std.Out, raw: c.raw, json: c.json, meter: &meter{}, now: time.Now}
	return l.during(ctx, func(ctx context.Context) error {
		if c.timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeoutCause(ctx, c.timeout, fmt.Errorf("not done within %v: %w", c.timeout, moq.ErrTimeout))
			defer cancel()
		}
		return c.get(ctx, l, p)
	})
}

// get prints the group.
func (c *fetch) get(ctx context.Context, l *link, p *printer) error {
	session, err := l.relays.Await(ctx)
	if err != nil {
		return err
	}
	b, suffix, err := find(ctx, l.cfg.Origin, c.name, c.timeout/2)
	if err != nil {
		return err
	}
	key := moq.TrackKey{Suffix: suffix, Name: c.track}
	switch {
	case !c.flags.Given("group"):
		err = c.newest(ctx, b, key, p)
	case session.Version() != 0 && !session.Version().HasFetch():
		err = fmt.Errorf("%s cannot fetch a group by its number", session.Protocol())
	default:
		err = c.numbered(ctx, b, key, p)
	}
	if err != nil {
		return fmt.Errorf("fetch from track %q of %q: %w", c.track, c.name, err)
	}
	return nil
}

// newest prints the group that a new subscriber begins with.
func (c *fetch) newest(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, p *printer) error {
	sub, err := b.Subscribe(key, moq.SubscribeOptions{Priority: 128}, nil)
	if err != nil {
		return err
	}
	defer sub.Close()
	info, err := sub.Track().Info(ctx)
	if err != nil {
		return err
	}
	g, ok, err := sub.NextGroup(ctx)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("the track has no group: %w", moq.ErrNotFound)
	}
	return printGroup(ctx, &g, info.Timescale, p)
}

// numbered prints the group that the command line names.
func (c *fetch) numbered(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, p *printer) error {
	track, err := b.Hold(key)
	if err != nil {
		return err
	}
	defer track.Drop()
	info, err := track.Info(ctx)
	if err != nil {
		return err
	}
	g, err := track.Fetch(ctx, c.group, c.frame, 128)
	if err != nil {
		return err
	}
	defer g.Close()
	return printGroup(ctx, &g.GroupReader, info.Timescale, p)
}

// printGroup prints a group to its end.
func printGroup(ctx context.Context, g *moq.GroupReader, timescale uint64, p *printer) error {
	for {
		index := g.First() + g.Frames()
		f, ok, err := g.ReadFrame(ctx)
		switch {
		case errors.Is(err, moq.ErrNotFound):
			return fmt.Errorf("group %d: %w", g.Sequence(), err)
		case err != nil:
			return fmt.Errorf("read group %d: %w", g.Sequence(), err)
		case !ok:
			return nil
		}
		if err := p.frame(client.Frame{Frame: f, Timescale: timescale, Group: g.Sequence(), Index: index}); err != nil {
			return err
		}
	}
}
