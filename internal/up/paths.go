package up

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/confine"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// namedPath is a file or folder that a setting names.
type namedPath struct{ key, path string }

// The last words of the keys whose values are paths or URLs, and of those among them that name folders to write to.
var (
	pathWords   = []string{"file", "cert", "key", "root", "dir", "mmdb", "token", "import", "folder", "qlog"}
	folderWords = []string{"folder", "qlog"}
)

func lastWord(key string) string { return key[strings.LastIndexAny(key, "._")+1:] }

func (p namedPath) written() bool { return slices.Contains(folderWords, lastWord(p.key)) }

// ofChannel reports whether the file is one of a channel for alerts, without which the service still runs.
func (p namedPath) ofChannel() bool {
	return strings.HasPrefix(p.key, "control.operator_alert_") || strings.HasPrefix(p.key, "fleet.alerts.")
}

// paths returns what the settings name.
func (s Settings) paths() (all []namedPath) {
	var walk func(key string, value any)
	walk = func(key string, value any) {
		switch v := value.(type) {
		case config.Table:
			walk(key, map[string]any(v))
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				walk(strings.TrimPrefix(key+"."+name, "."), v[name])
			}
		case []any:
			for _, element := range v {
				walk(key, element)
			}
		case string:
			if v != "" && !strings.Contains(v, "://") && slices.Contains(pathWords, lastWord(key)) && !strings.HasSuffix(key, "_key") { // that is a key itself
				all = append(all, namedPath{key, v})
			}
		}
	}
	walk("", map[string]any{
		"tls.cert": s.Cert, "tls.key": s.Key, "acme.root": s.ACME.Root, "acme.eab_key_file": s.ACME.KeyFile, "acme.folder": s.ACME.Folder,
		plan.RelayPart: s.Relay, plan.MeterPart: s.Meter, plan.ControlPart: s.Control, plan.IngestPart: s.Ingest,
		plan.ArchivePart: s.Archive, plan.HLSPart: s.HLS, plan.TranscodePart: s.Transcode, plan.FleetPart: s.Fleet,
	})
	return all
}

// checkAbsolute refuses a folder that would be another one under systemd than in a shell, and so would begin empty. A relative
// path of a file is accepted, as by earlier releases: where it leads nowhere, the file is reported missing.
func (s Settings) checkAbsolute() (found config.Problems) {
	for _, p := range s.paths() {
		if strings.HasPrefix(p.path, "~") {
			found.AddIf(true, p.key, "want an absolute path: only a shell expands ~")
		} else {
			found.AddIf(p.written() && !filepath.IsAbs(p.path), p.key, "want an absolute path, which begins with /")
		}
	}
	return found
}

const withoutChannel = "the service runs, but this channel gets no alerts"

// checkChannels returns warnings about the files of channels for alerts that this process cannot read.
func (p *layout) checkChannels() (found config.Problems) {
	for _, named := range p.paths() {
		if !named.ofChannel() || p.member != nil {
			continue
		}
		if err := confine.Self().Check(named.path, false); err != nil {
			found = append(found, config.Problem{Key: named.key, Text: err.Error(), Later: withoutChannel})
		}
	}
	return found
}

var errRelative = errors.New("want an absolute path, since the unit starts in /")

// checkAccess reports the paths that the service of a settings file cannot use, as its user and within its unit.
func (s Settings) checkAccess(ctx context.Context, file string) (found config.Problems) {
	folder := folderOf(file)
	owner, unit := confine.Owner(string(folder)), confine.ReadUnit(ctx)
	isUnits := slices.Contains(unit.Environment, state.Variable+"="+string(folder))
	asOwner := func(p namedPath) error { return owner.Check(p.path, p.written()) }
	asUnit := func(p namedPath) error {
		if err := unit.Check(p.path, p.written()); err != nil || strings.HasPrefix(p.path, string(folder)+"/") && !unit.InUse {
			return err // at its first start, systemd hands the state folder over with all that is in it
		}
		return confine.FindUser(unit.User, unit.Groups...).Check(p.path, p.written())
	}
	report := func(p namedPath, err error, later string) {
		provided := errors.Is(err, fs.ErrNotExist) && strings.HasPrefix(p.path, "/run/credentials/")
		if p.ofChannel() && !errors.Is(err, fs.ErrNotExist) { // a missing file fails the check, as in earlier releases
			later = cmp.Or(later, withoutChannel)
		}
		if err != nil && !provided {
			found = append(found, config.Problem{Key: p.key, Text: err.Error(), Later: later})
		}
	}
	for _, p := range s.paths() {
		switch {
		case !filepath.IsAbs(p.path) && isUnits && unit.InUse:
			report(p, errRelative, "")
		case !filepath.IsAbs(p.path) && asOwner(p) != nil:
			report(p, asOwner(p), "")
		case !filepath.IsAbs(p.path):
			report(p, errRelative, "it works only if you start the service in the right folder")
		case p.path == exampleFolder.Path("acme"): // the default
		case isUnits && unit.InUse:
			report(p, asUnit(p), "")
		case isUnits && asOwner(p) == nil:
			report(p, asUnit(p), "that matters once you enable the unit")
		default:
			report(p, asOwner(p), "")
		}
	}
	if folder != "" {
		p := &layout{Settings: s, folder: folder}
		found = append(found, p.checkRecordings()...)
	}
	return found
}

// folderOf returns the state folder that uses a settings file; "" = none is known.
func folderOf(file string) state.Folder {
	file, _ = filepath.Abs(file) // without a working directory it matches nothing
	usual, _ := state.Find("")
	if record, _ := usual.Load(); record.Flags["config"] == file {
		return usual
	}
	if beside := state.Folder(filepath.Dir(file)); filepath.Base(file) == state.SettingsFile && (beside == usual || beside.Has(state.RecordFile)) {
		return beside
	}
	return ""
}
