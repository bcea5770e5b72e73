package archivecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

const recordingsAbout = `Lists the recordings of an archive that the token may rewind, one for each run of a
broadcast. With --open it has one announced at the relays, and prints its name there.

With --delete it deletes for good: one run, --all runs of the broadcast, or all at and
--below the name. That takes a token which may publish NAME/**/.rewind/*.
` + archiveAbout

// recordings is the command line of "moqmesh recordings".
type recordings struct {
	flags              *cli.FlagSet
	archive            *archiveClient
	json, open         bool
	remove, all, below bool
	runID              string
}

func newRecordings() *recordings {
	f := cli.NewFlags("moqmesh recordings", "URL", recordingsAbout)
	c := &recordings{flags: f, archive: addArchive(f, "only the broadcasts at and below this `PATH`")}
	f.BoolVar(&c.json, "json", false, "print a JSON object for each recording")
	f.BoolVar(&c.open, "open", false, "announce a recording of the broadcast that --name names")
	f.StringVar(&c.runID, "run", "", "`ID` of the run to open or delete; --open takes the newest without")
	f.BoolVar(&c.remove, "delete", false, "delete recordings; needs --run, --all or --below")
	f.BoolVar(&c.all, "all", false, "with --delete, all runs of the broadcast")
	f.BoolVar(&c.below, "below", false, "with --delete, all runs at and below the name, such as an account's")
	return c
}

func (c *recordings) Parse(args []string) error {
	switch err := c.archive.parse(args); {
	case err != nil:
		return err
	case c.open && !c.archive.named():
		return c.flags.UsageErrorf("--open needs --name")
	case c.remove && (c.open || !c.archive.named() || len(c.selection()) != 1 || c.all && c.below):
		return c.flags.UsageErrorf("--delete needs --name, and one of --run, --all and --below")
	case !c.remove && (c.all || c.below):
		return c.flags.UsageErrorf("--all and --below need --delete")
	case !c.open && !c.remove && c.runID != "":
		return c.flags.UsageErrorf("--run needs --open or --delete")
	}
	return nil
}

// selection returns the parameters that say what to delete.
func (c *recordings) selection() url.Values {
	q := url.Values{}
	if c.runID != "" {
		q.Set("run", c.runID)
	}
	if c.all {
		q.Set("all", "runs")
	} else if c.below {
		q.Set("all", "below")
	}
	return q
}

func (c *recordings) delete(ctx context.Context, out io.Writer) error {
	var deleted apitypes.DeletedRecordings
	if err := c.ask(ctx, http.MethodDelete, "recordings", c.selection(), &deleted); err != nil {
		return err
	}
	if c.json {
		return json.NewEncoder(out).Encode(deleted)
	}
	return PrintDeleted(out, "deleted", deleted)
}

func (c *recordings) Run(ctx context.Context, std cli.Streams) error {
	if err := c.archive.connect(ctx, c.open || c.remove); err != nil {
		return err
	}
	if c.remove {
		return c.delete(ctx, std.Out)
	}
	if c.open {
		var opened apitypes.OpenRecording
		if err := c.ask(ctx, http.MethodPost, "open", url.Values{"run": {c.runID}}, &opened); err != nil {
			return err
		}
		if c.json {
			return json.NewEncoder(std.Out).Encode(opened)
		}
		_, err := fmt.Fprintln(std.Out, text.Printable(opened.Path))
		return err
	}
	var all []apitypes.Recording
	for after := ""; ; {
		var page apitypes.Recordings
		if err := c.ask(ctx, http.MethodGet, "recordings", url.Values{"after": {after}}, &page); err != nil {
			return err
		}
		if all = append(all, page.Recordings...); page.Next == "" || page.Next == after {
			if len(all) == 0 && !c.json {
				_, err := fmt.Fprintln(std.Err, "no recordings, or none that this token may rewind")
				return err
			}
			return c.print(std.Out, all)
		}
		after = page.Next
	}
}

func (c *recordings) ask(ctx context.Context, method, route string, query url.Values, into any) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	res, err := c.archive.call(ctx, method, c.archive.address(route, query))
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	if err := json.NewDecoder(io.LimitReader(res.Body, 256<<20)).Decode(into); err != nil {
		return fmt.Errorf("read the answer of %s: %w", c.archive.base.Host, err)
	}
	return nil
}

func (c *recordings) print(out io.Writer, all []apitypes.Recording) error {
	if c.json {
		for _, r := range all {
			if err := json.NewEncoder(out).Encode(r); err != nil {
				return err
			}
		}
		return nil
	}
	w := cli.NewTable(out, "BROADCAST\tRUN\tSTATE\tSINCE\tFROM\tTO\tSIZE\tGAPS\tUNREADABLE")
	position := func(seconds float64) time.Duration { return time.Duration(seconds) * time.Second }
	for _, r := range all {
		state, gaps := "ended", 0
		if r.Live {
			state = "live"
		}
		for _, t := range r.Tracks {
			gaps += len(t.Gaps)
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%v\t%v\t%s\t%d\t%d\n", // Flush reports errors
			text.Printable(r.Broadcast), text.Printable(r.Run), state, r.First.Format(time.RFC3339), position(r.From), position(r.To), cli.FormatBytes(&r.Bytes), gaps, r.Unreadable)
	}
	return w.Flush()
}

func PrintDeleted(out io.Writer, verb string, d apitypes.DeletedRecordings) error {
	noun := "recordings"
	if d.Runs == 1 {
		noun = "recording"
	}
	_, err := fmt.Fprintf(out, "%s %d %s, %s\n", verb, d.Runs, noun, cli.FormatBytes(&d.Bytes))
	return err
}
