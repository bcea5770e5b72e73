package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

func streamLinkMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("link", "STREAM", "Prints a link to the watch page. For a private stream it holds one seat, and stops\nworking when its time is up. It rewinds only the shows that are live meanwhile.\n")
	c.withJSON()
	var valid time.Duration
	c.flags.DurationVar(&valid, "valid", 24*time.Hour, "`DURATION` for which the link works, up to 7d")
	viewer := c.flags.String("viewer", "", "`NAME` by which \"moqmesh stream why\" knows its viewer; default: random")
	return c.oneNamed(ctx, args, std, func(_ string, stream controlapi.StreamResource) error {
		if _, _, err := apitypes.LinkTerms(time.Now(), valid); err != nil {
			return c.flags.UsageErrorf("--valid: %v", err)
		}
		v, _, err := stream.Get(ctx)
		if err != nil {
			return err
		}
		link := controlapi.WatchLink{URL: cmp.Or(v.Watch, stream.WatchPage(""))}
		note := "The stream is public, so anybody can watch for as long as it is."
		if !v.Public || *viewer != "" {
			link, err = stream.WatchLink(ctx, text.Trim(*viewer), valid)
			note = fmt.Sprintf("It works until %s. To end it earlier: moqmesh fleet kick %s", link.Ends.Format(time.RFC3339), text.Printable(link.TokenID))
		}
		if err != nil || c.json {
			return c.print(std.Out, link, err)
		}
		if _, err := fmt.Fprintln(std.Out, text.Printable(link.URL)); err != nil {
			return err
		}
		_, err = fmt.Fprintln(std.Err, note)
		return err
	})
}
