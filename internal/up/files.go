package up

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/hls"
	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/meter"
	relayconf "github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/transcode"
)

// program judges the content of its configuration file.
type program interface {
	ValidateFile([]byte) config.Problems
	CheckFile(context.Context, []byte) config.Problems
	NeedsRestart(before, after []byte) bool
}

func programs() map[string]program {
	return map[string]program{
		plan.RelayPart: relayconf.Settings(), plan.MeterPart: meter.Settings(), plan.ControlPart: controlconf.Settings(),
		plan.IngestPart: ingest.Settings(), plan.ArchivePart: archive.Settings(), plan.HLSPart: hls.Settings(), plan.TranscodePart: transcode.Settings(),
	}
}

// drainTimeout returns how long a part with a valid configuration file goes on working after its stop signal.
func drainTimeout(part string, content []byte) time.Duration {
	switch part {
	case plan.RelayPart:
		return relayconf.Settings().Parse(content).DrainTimeout
	case plan.ControlPart:
		return controlconf.Settings().Parse(content).ShutdownPatience
	}
	return 0
}

// checkFiles reports the files that the user's tables name and that cannot be used. Generated files may not exist yet.
func checkFiles(ctx context.Context, all map[string]plan.Layers) (found config.Problems) {
	judges := programs()
	for _, part := range allParts {
		_, content, _ := all[part].File(part) // validate reports it
		for _, p := range judges[part].CheckFile(ctx, content) {
			found.AddIf(all[part].User.Get(p.Key) != nil, part+"."+p.Key, "%s", p.Text)
		}
	}
	return found
}

// validate has each program judge its own file. The keys of the problems are those of the settings file.
func validate(all map[string]plan.Layers) (found config.Problems) {
	judges := programs()
	for _, part := range slices.Sorted(maps.Keys(all)) {
		l := all[part]
		for _, key := range slices.Sorted(maps.Keys(l.Fixed)) {
			found.AddIf(l.User.Get(key) != nil, part+"."+key, "is set by moqmesh up; for full control, export the files with --write")
		}
		_, content, err := l.File(part)
		found.Add(part, err)
		judge := validateFleet
		if part != plan.FleetPart {
			judge = judges[part].ValidateFile
		}
		for _, p := range judge(content) {
			found = append(found, config.Problem{Key: strings.TrimSuffix(part+"."+p.Key, "."), Text: p.Text})
		}
	}
	return found
}

func validateFleet(content []byte) (found config.Problems) {
	_, err := fleet.Parse(content)
	problems, _ := errors.AsType[fleet.Problems](err)
	for _, p := range problems {
		found = append(found, config.Problem{Text: p.Text})
	}
	return found
}
