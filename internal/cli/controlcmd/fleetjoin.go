package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func fleetInviteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("invite", "", "Prints the command with which another machine joins the fleet as a relay. The ticket in\nit works once, for an hour. Prices are for a region that is not in the fleet file; see\n\"moqmesh fleet price\".\n")
	region := c.flags.String("region", "", "`ID` of the machine's region, which is created if it is new (default: the home region)")
	name := c.flags.String("name", "", "public host `NAME` of the machine (default: the host name that it has)")
	transit := c.flags.Bool("transit", false, "the relay only passes streams on to other regions, and serves no viewers")
	prices := addPriceFlags(c.flags)
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		addr, _ := netip.ParseAddr(*name)
		if *name = strings.ToLower(*name); *name != "" && (!addr.IsValid() || addr.Zone() != "") && !certs.ValidName(*name) {
			return c.flags.UsageErrorf("--name: want a host name such as edge1.example.com")
		}
		if *region == "" {
			fleet, _, err := api.Fleet(ctx)
			if err != nil {
				return err
			}
			*region = fleet.Home
		}
		v, doc, err := api.Invite(ctx, apitypes.InviteRequest{Region: *region, Prices: *prices, Transit: *transit})
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		command := "moqmesh join " + cmp.Or(v.API, api.Base.Redacted()) + " --ticket " + v.Ticket
		note := "Run this as root on the new machine, within an hour"
		switch {
		case strings.HasPrefix(command, "moqmesh join http://"):
			note = "This fleet has no public https:// address. To try a second relay on this machine, run this within an hour,\nand add --state FOLDER --port PORT"
		case *name != "":
			command += " --name " + *name
		default:
			note += ". Add --name NAME unless its host name is its public name"
		}
		if len(v.OlderRelays) > 0 {
			note = "These relays are too old to accept a member's key, so upgrade them first: " + strings.Join(v.OlderRelays, ", ") + ".\n" + note
		}
		_, _ = fmt.Fprintf(std.Err, "%s:\n\n", note)
		_, err = fmt.Fprintln(std.Out, command)
		return err
	})
}

func fleetRemoveMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newFleetCall("remove", "RELAY", "Ends the access of a relay that has joined, given by its id or host name. Its viewers\nmove to other relays.\n").withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		members, err := api.Members(ctx)
		if err != nil {
			return err
		}
		v, doc, err := api.RemoveMember(ctx, memberID(members, rest[0]))
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		_, err = io.WriteString(std.Out, describeRemoval(v))
		return err
	})
}

// memberID returns the id of the only member with a host name, or else the name itself.
func memberID(members []apitypes.Member, name string) string {
	var ids []string
	for _, m := range members {
		if u, err := url.Parse(m.URL); m.ID == name || err == nil && strings.EqualFold(u.Hostname(), name) {
			ids = append(ids, m.ID)
		}
	}
	if len(ids) == 1 {
		return ids[0]
	}
	return name
}

func describeRemoval(v apitypes.Removal) string {
	text := "Removed " + v.ID + ". Relays refuse its key from their next heartbeat on.\n"
	if v.WasSilent {
		text += "It was not reporting. Usage that it has not uploaded is billed only if it runs again within a day.\n"
	}
	if len(v.SilentRelays) > 0 {
		text += "These relays are not reporting, and accept it until they do: " + strings.Join(v.SilentRelays, ", ") + ".\n"
	}
	if len(v.OlderRelays) > 0 {
		text += "These relays are too old to know of members, and accept any certificate or token that you gave it: " + strings.Join(v.OlderRelays, ", ") + ".\n"
	}
	if v.Certificate != "" {
		text += fmt.Sprintf("Its client certificate is accepted until you replace the CA: %q.\n", v.Certificate)
	}
	if v.InFile {
		text += "Take it out of the fleet file too, or relays and publishers will still connect to it.\n"
	}
	return text
}
