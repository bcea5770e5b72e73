package up

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/archive"
	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/hls"
	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/meter"
	relayconf "github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/transcode"
)

// merged returns the settings of a part.
func (l layers) merged() config.Table {
	t := l.user
	for key, value := range l.defaults {
		if t.Get(key) == nil {
			t = t.With(key, value)
		}
	}
	for key, value := range l.fixed {
		if value != nil && value != "" {
			t = t.With(key, value)
		}
	}
	return t
}

// file returns the name and content of a part's configuration file.
func (l layers) file(part string) (name string, content []byte, err error) {
	if part == fleetPart {
		content, err = json.MarshalIndent(l.merged(), "", "  ")
		return "fleet.json", content, err
	}
	content, err = toml.Marshal(map[string]any(l.merged()))
	return part + ".toml", content, err
}

func writeFiles(dir state.Folder, all map[string]layers) error {
	for part, l := range all {
		name, content, err := l.file(part)
		if err == nil {
			err = dir.Write(name, strings.TrimSpace(string(content)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// program judges the content of its configuration file.
type program interface {
	ValidateFile([]byte) config.Problems
	CheckFile(context.Context, []byte) config.Problems
}

func programs() map[string]program {
	return map[string]program{
		relayPart: relayconf.Settings(), meterPart: meter.Settings(), controlPart: controlconf.Settings(),
		ingestPart: ingest.Settings(), archivePart: archive.Settings(), hlsPart: hls.Settings(), transcodePart: transcode.Settings(),
	}
}

// checkFiles reports the files that the user's tables name and that cannot be used. Generated files may not exist yet.
func checkFiles(ctx context.Context, all map[string]layers) (found config.Problems) {
	judges := programs()
	for _, part := range allParts {
		_, content, _ := all[part].file(part) // validate reports it
		for _, p := range judges[part].CheckFile(ctx, content) {
			found.AddIf(all[part].user.Get(p.Key) != nil, part+"."+p.Key, "%s", p.Text)
		}
	}
	return found
}

// validate has each program judge its own file. The keys of the problems are those of the settings file.
func validate(all map[string]layers) (found config.Problems) {
	judges := programs()
	for _, part := range slices.Sorted(maps.Keys(all)) {
		l := all[part]
		for _, key := range slices.Sorted(maps.Keys(l.fixed)) {
			found.AddIf(l.user.Get(key) != nil, part+"."+key, "is set by moqmesh up; for full control, export the files with --write")
		}
		_, content, err := l.file(part)
		found.Add(part, err)
		judge := validateFleet
		if part != fleetPart {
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
