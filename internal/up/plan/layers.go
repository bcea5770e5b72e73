package plan

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// The parts, by the names of their programs and files.
const (
	RelayPart     = "relay"
	MeterPart     = "meter"
	ControlPart   = "control"
	IngestPart    = "ingest"
	ArchivePart   = "archive"
	HLSPart       = "hls"
	TranscodePart = "transcode"
	FleetPart     = "fleet" // only a file
)

// Values are settings by their dotted keys. nil keeps a key unset.
type Values = map[string]any

// Layers are the sources of a part's settings.
type Layers struct {
	Fixed    Values       // settings that connect the parts, which users cannot change
	User     config.Table // settings from the user's file
	Defaults Values
}

// With returns a copy in which some settings are replaced, including fixed ones.
func (l Layers) With(changes Values) Layers {
	l.Fixed, l.Defaults = maps.Clone(l.Fixed), maps.Clone(l.Defaults)
	for key, value := range changes {
		l.Fixed[key] = value
		delete(l.Defaults, key)
	}
	return l
}

// Merged returns the settings of a part.
func (l Layers) Merged() config.Table {
	t := l.User
	for key, value := range l.Defaults {
		if t.Get(key) == nil {
			t = t.With(key, value)
		}
	}
	for key, value := range l.Fixed {
		if value != nil && value != "" {
			t = t.With(key, value)
		}
	}
	return t
}

// File returns the name and content of a part's configuration file.
func (l Layers) File(part string) (name string, content []byte, err error) {
	if part == FleetPart {
		content, err = json.MarshalIndent(l.Merged(), "", "  ")
		return "fleet.json", content, err
	}
	content, err = toml.Marshal(map[string]any(l.Merged()))
	return part + ".toml", content, err
}

// WriteFiles writes the configuration files of parts, given by their names, into a folder.
func WriteFiles(dir state.Folder, all map[string]Layers) error {
	for part, l := range all {
		name, content, err := l.File(part)
		if err == nil {
			err = dir.Write(name, strings.TrimSpace(string(content)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
