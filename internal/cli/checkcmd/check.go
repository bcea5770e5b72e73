// Package checkcmd is "moqmesh check", which validates configuration files.
package checkcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/archive"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/hls"
	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/meter"
	relayconf "github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/transcode"
)

// Command is "moqmesh check".
var Command = cli.Command{Name: "check", Summary: "validate a configuration file, or a fleet file", Main: checkMain}

func checkMain(ctx context.Context, args []string, std cli.Streams) int {
	if slices.ContainsFunc(args, func(arg string) bool { return strings.EqualFold(filepath.Ext(arg), ".json") }) {
		return checkFleet(args, std)
	}
	if slices.ContainsFunc(args, func(arg string) bool { return filepath.Base(arg) == state.SettingsFile }) { // the first is the default
		return service.Check(ctx, args, std.Out, std.Err, append([]service.Checker{up.Checker()}, programs()...)...)
	}
	return service.Check(ctx, args, std.Out, std.Err, append(programs(), up.Checker())...)
}

func programs() []service.Checker {
	return []service.Checker{relayconf.Settings(), ingest.Settings(), hls.Settings(), archive.Settings(), controlconf.Settings(), meter.Settings(), transcode.Settings()}
}
