package upcmd

import (
	"context"
	"net/netip"
	"os"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/shared"
)

// Join is "moqmesh join".
var Join = cli.Command{Name: "join", Summary: "add this machine to a fleet as a relay or a server, and run it", Main: joinMain}

const joinAbout = `Joins the fleet whose control API is at URL, and runs a relay for it. "moqmesh fleet
invite" prints this command with a ticket. Afterwards "moqmesh up" or the unit moqmesh-up
starts the relay again. With a ticket of "moqmesh server invite", the machine becomes a
full server.
`

func joinMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCommand(cli.NewFlags("moqmesh join", "URL", joinAbout), std, "name", "own_name", "region", "rtmp_port", "rtmps_port", "srt_port", "whip_port")
	c.setting("name", "public host `NAME` of this machine (default: its host name, if that has a domain)")
	c.flags.StringVar(&c.options.Ticket, "ticket", "", "the `TICKET` (jt_… or jts_…)")
	file := c.flags.String("ticket-file", "", "`FILE` with the ticket; - = standard input")
	address, err := c.parse(args)
	if err == nil && *file != "" {
		var content []byte
		content, err = cli.ReadFile(*file, std.In, 4096)
		c.options.Ticket = string(text.Decode(content))
	}
	if c.options.Ticket = text.Trim(c.options.Ticket); err == nil {
		err = c.setAPI(address)
	}
	if err == nil && strings.HasPrefix(c.options.Ticket, shared.TicketPrefix) {
		c.options, err = up.JoinServers(ctx, c.options)
	}
	if err == nil {
		err = c.run(ctx)
	}
	return c.report(err)
}

func (c *command) setAPI(address string) error {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := text.WebURL(address)
	if err != nil || u.User != nil || u.RawQuery != "" {
		return c.flags.UsageErrorf("want the URL of a control API, such as https://live.example.com/")
	}
	if addr, _ := netip.ParseAddr(u.Hostname()); u.Scheme == "http" && !addr.IsLoopback() && u.Hostname() != "localhost" {
		return c.flags.UsageErrorf("want https://, since keys are sent to that address")
	}
	c.options.API = strings.TrimRight(u.String(), "/") + "/"
	if host, err := os.Hostname(); err == nil && u.Scheme == "https" && strings.Contains(host, ".") && certs.ValidName(strings.ToLower(host)) {
		c.options.DefaultName = host
	}
	return nil
}
