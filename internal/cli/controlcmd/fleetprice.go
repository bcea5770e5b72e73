package controlcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

const fleetPriceAbout = `Shows what a gigabyte costs in the regions that relays have created by joining, or sets
the prices of one. Prices are in the currency of the fleet file, whose general prices
apply where none is set. A region of the fleet file has its prices there.
`

// addPriceFlags adds the flags for the prices of a region, and returns where their values go.
func addPriceFlags(flags *cli.FlagSet) *apitypes.Prices {
	var prices apitypes.Prices
	add := func(name, receiver string, to **float64) {
		flags.Func(name, "`PRICE` of a gigabyte that the region sends to "+receiver, func(value string) error {
			price, err := strconv.ParseFloat(text.Trim(value), 64)
			if err != nil || !(price >= 0 && price <= fleet.MaxPrice) { // NaN fails both comparisons
				return fmt.Errorf("want a number from 0 to %d without a currency sign, such as 0.02", int(fleet.MaxPrice))
			}
			*to = &price
			return nil
		})
	}
	add("link-price", "other regions", &prices.BetweenRegions)
	add("viewer-price", "viewers", &prices.Viewers)
	add("within-price", "its own relays", &prices.WithinRegion)
	return &prices
}

// fleetPrice is the command line of "moqmesh fleet price".
type fleetPrice struct {
	*fleetCall
	region string // the region to show or change; "" = show all
	prices *apitypes.Prices
	clear  bool
}

func fleetPriceMain(ctx context.Context, args []string, std cli.Streams) int {
	c := &fleetPrice{fleetCall: newFleetCall("price", "[REGION]", fleetPriceAbout).withJSON()}
	c.prices = addPriceFlags(c.flags)
	c.flags.BoolVar(&c.clear, "clear", false, "return the region to the general prices")
	err := c.parse(args)
	if err == nil {
		err = c.call(ctx, std.Out)
	}
	return cli.Report(std, c.flags.Name(), err)
}

func (c *fleetPrice) setsPrices() bool { return *c.prices != apitypes.Prices{} }

func (c *fleetPrice) parse(args []string) error {
	rest, err := c.flags.ParseArgs(args, 1)
	if len(rest) > 0 {
		c.region = rest[0]
	}
	switch {
	case err != nil:
		return err
	case c.clear && c.setsPrices():
		return c.flags.UsageErrorf("want either --clear or prices")
	case c.region == "" && (c.clear || c.setsPrices()):
		return c.flags.UsageErrorf("want the REGION whose prices change")
	}
	return nil
}

func (c *fleetPrice) call(ctx context.Context, out io.Writer) error {
	api, err := c.open()
	if err != nil {
		return err
	}
	if c.clear {
		return api.ClearPrices(ctx, c.region)
	}
	if c.setsPrices() {
		if err := api.SetPrices(ctx, c.region, *c.prices); err != nil {
			return err
		}
	}
	return c.show(ctx, api, out)
}

func (c *fleetPrice) show(ctx context.Context, api *controlapi.Client, out io.Writer) error {
	list, err := api.Prices(ctx)
	if err != nil {
		return err
	}
	if c.region != "" {
		list.Regions = slices.DeleteFunc(list.Regions, func(r apitypes.RegionPrices) bool { return r.Region != c.region })
		if len(list.Regions) == 0 {
			return c.flags.UsageErrorf("%q is not a region that relays have created by joining; a region of the fleet file has its prices there", c.region)
		}
	}
	if c.json {
		return json.NewEncoder(out).Encode(list)
	}
	return printPrices(out, list)
}

func printPrices(out io.Writer, list apitypes.PriceList) error {
	cell := func(stated, general *float64) string {
		switch {
		case stated != nil:
			return strconv.FormatFloat(*stated, 'f', -1, 64)
		case general != nil:
			return strconv.FormatFloat(*general, 'f', -1, 64) + " (general)"
		}
		return "no price"
	}
	general, notes := list.General, ""
	w := cli.NewTable(out, "REGION\tRELAYS\tTO OTHER REGIONS\tTO VIEWERS\tWITHIN THE REGION")
	for _, r := range list.Regions {
		_, _ = fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\n", text.Printable(r.Region), r.Members, // Flush reports errors
			cell(r.Prices.BetweenRegions, general.BetweenRegions), cell(r.Prices.Viewers, general.Viewers), cell(r.Prices.WithinRegion, general.WithinRegion))
		if r.InFile {
			notes += "The prices of " + text.Printable(r.Region) + " are not in use: the fleet file has that region, and its prices apply.\n"
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "\nPrices are in %s for a gigabyte.\n%s", text.Printable(list.Currency), notes)
	return err
}
