package mediacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const announcedAbout = `Prints the broadcasts at and below PREFIX as they start and end: what happened, and
the path. With --once it prints the current paths and exits, with status 4 if there
are none.
` + ConnectAbout

// announced is the command line of "moqmesh announced".
type announced struct {
	flags *cli.FlagSet
	conn  *Connection

	prefix             string
	once, json, hidden bool
	settle             time.Duration
}

func newAnnounced() *announced {
	f := cli.NewFlags("moqmesh announced", "URL [PREFIX]", announcedAbout)
	a := &announced{flags: f, conn: AddConnection(f)}
	f.BoolVar(&a.once, "once", false, "print the current paths and exit")
	f.DurationVar(&a.settle, "settle", 500*time.Millisecond, "with --once, exit when nothing new has arrived for this long")
	f.BoolVar(&a.hidden, "hidden", false, "include names that begin with a dot")
	f.BoolVar(&a.json, "json", false, "print JSON objects")
	return a
}

func (a *announced) Parse(args []string) error {
	rest, err := a.conn.parse(args, 1)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		if a.prefix, err = wire.CleanPath(rest[0]); err != nil {
			return a.flags.UsageErrorf("prefix: %w", err)
		}
	}
	return nil
}

func (a *announced) Run(ctx context.Context, std cli.Streams) error {
	l, err := a.conn.link(ctx, lite.RoleSubscriber, a.once, std.Err)
	if err != nil {
		return err
	}
	return l.during(ctx, func(ctx context.Context) error {
		if _, err := l.relays.Await(ctx); err != nil {
			return err
		}
		w := l.cfg.Origin.Watch(a.prefix, moq.Reader{Hidden: a.hidden})
		defer w.Close()
		if a.once {
			return a.list(ctx, w, std.Out)
		}
		return a.follow(ctx, w, std.Out)
	})
}

// follow prints changes until ctx ends.
func (a *announced) follow(ctx context.Context, w *moq.Watcher, out io.Writer) error {
	for {
		ev, err := w.Wait(ctx)
		if err != nil {
			return err
		}
		if err := a.print(ev, out); err != nil {
			return err
		}
	}
}

// list prints what is there. The protocol does not say when it has told all, so
// that a pause must do.
func (a *announced) list(ctx context.Context, w *moq.Watcher, out io.Writer) error {
	for found := false; ; found = true {
		pause, cancel := context.WithTimeout(ctx, a.settle)
		ev, err := w.Wait(pause)
		cancel()
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !found:
			if a.prefix == "" {
				return cli.NotFoundError("nothing is announced")
			}
			return cli.NotFoundError(fmt.Sprintf("nothing is announced at or below %q", a.prefix))
		case err != nil:
			return nil
		case ev.Change == moq.Ended:
			continue
		}
		if err := a.print(ev, out); err != nil {
			return err
		}
	}
}

// announcedLine is one change with --json. The route is that of the relay's offer.
type announcedLine struct {
	Event string   `json:"event"`
	Path  string   `json:"path"`
	Hops  []uint64 `json:"hops,omitempty"` // origin first
	Cost  *uint64  `json:"cost,omitempty"` // of one more subscription, the link to the relay included
	Cold  *uint64  `json:"cold,omitempty"` // with nothing cached anywhere
}

func (a *announced) print(ev moq.Event, out io.Writer) (err error) {
	switch {
	case a.json:
		line := announcedLine{Event: ev.Change.String(), Path: ev.Path}
		if ev.Change != moq.Ended {
			line.Hops, line.Cost, line.Cold = ev.Route.Hops, &ev.Route.Warm, &ev.Route.Cold
		}
		return json.NewEncoder(out).Encode(line)
	case a.once:
		_, err = fmt.Fprintln(out, text.Printable(ev.Path))
	default:
		_, err = fmt.Fprintf(out, "%-8s  %s\n", ev.Change, text.Printable(ev.Path))
	}
	return err
}
