package up

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Options are the command line.
type Options struct {
	Folder state.Folder
	// Flags are the settings on the command line by the names of their flags, and "config" for their file. They are
	// added to those that the folder remembers; "" makes it forget one.
	Flags map[string]string
	// API and Ticket are set to join a fleet.
	API, Ticket string
	DefaultName string   // used, and remembered, if no setting has a name
	Bin         string   // folder of the programs
	Program     string   // path of this program
	OutputFlags []string // those on the command line that say what is printed; an upgrade passes them on
	Verbose     bool     // pass on the whole logs, and not only warnings
	Notices     io.Writer
	// Hangups asks for a reload with each value.
	Hangups <-chan os.Signal
	// Ready is called once everything has started. Its summary has keys and links only with Secrets.
	Ready   func(Summary)
	Secrets bool
}

// load returns the record of the folder with the new flags, and the layout that follows from it, without inner
// ports. It writes nothing.
func load(o Options) (state.Record, *layout, error) {
	record, err := o.Folder.Load()
	if err != nil {
		return record, nil, err
	}
	past := pastNames(record)
	flags := make(map[string]string)
	maps.Copy(flags, record.Flags)
	maps.Copy(flags, o.Flags)
	maps.DeleteFunc(flags, func(_, value string) bool { return value == "" })
	record.Flags = flags

	args := settingFlags(flags)
	if flags["config"] != "" {
		args = append(args, flags["config"])
	} else if o.Folder.Has(state.SettingsFile) {
		args = append(args, o.Folder.Path(state.SettingsFile))
	}
	p := &layout{folder: o.Folder, member: record.Member}
	_, report, err := Schema.Load(config.Sources{Args: args, Env: os.LookupEnv, ReadFile: config.ReadFile}, func(s *Settings, r *config.Report) config.Problems {
		if _, set := r.Origins["earlier_names"]; !set {
			s.remembered = past
		}
		_, s.rtmpsChosen = r.Origins["rtmps_port"]
		if s.Name == "" && s.PublicURL == "" && o.DefaultName != "" {
			s.Name, flags["name"] = o.DefaultName, o.DefaultName
		}
		return p.take(s)
	})
	p.locate = report.Locate
	record.Names = past
	if !p.local() {
		record.Names = append([]string{p.Name}, p.EarlierNames...)
	}
	if report.File != "" {
		p.overriding = overriding(flags, report.File)
	}
	if err == nil && o.API == "" && record.Member == nil {
		err = p.loadServers(&record)
	}
	return record, p, err
}

// settingFlags returns the flags of a record as arguments, without the one that names the settings file.
func settingFlags(flags map[string]string) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if name != state.ConfigFlag {
			args = append(args, "--"+name+"="+flags[name])
		}
	}
	return args
}

func noVariables(string) (string, bool) { return "", false }

func overriding(flags map[string]string, file string) (found []string) {
	_, report, _ := Schema.Load(config.Sources{Args: []string{file}, Env: noVariables, ReadFile: config.ReadFile}, nil) // load reports its mistakes
	for _, key := range Schema.Keys() {
		if _, inFile := report.Origins[key.Name]; inFile && flags[key.Flag] != "" {
			found = append(found, key.Flag)
		}
	}
	return found
}

// take completes the settings, and reports what is wrong with them or with the files that follow from them. A member
// is judged like a server, so that one settings file can serve both.
func (p *layout) take(s *Settings) config.Problems {
	found := append(s.complete(p.folder.Path("acme")), s.checkStore()...)
	found = append(found, s.checkAbsolute()...)
	if p.Settings = *s; found != nil {
		return found
	}
	return validate(exampleServer(*s, p.folder))
}

// exampleServer returns the settings of a server's parts, to be judged and not run.
func exampleServer(s Settings, folder state.Folder) map[string]plan.Layers {
	var examples []string // looking for free ports could keep a running part from one
	for i := range innerPortCount {
		examples = append(examples, fmt.Sprint(loopback, ":", i+1))
	}
	server := layout{Settings: s, folder: folder, inner: innerPortsAt(examples)}
	return server.layers()
}

// exampleFolder stands for the state folder in settings that are only checked.
const exampleFolder state.Folder = "/"

// addRememberedFlags lays the flags of the state folder that uses a settings file over the settings, as a start does. It reports
// whether such a folder is known.
func (s *Settings) addRememberedFlags(file string) bool {
	folder := folderOf(file)
	if folder == "" {
		return false
	}
	record, err := folder.Load()
	if err != nil || record.Format == 0 { // it belongs to another user, or the service has never run
		return false
	}
	args := append(settingFlags(record.Flags), "--", file)
	merged, report, _ := Schema.Load(config.Sources{Args: args, Env: noVariables, ReadFile: config.ReadFile}, nil) // the caller reports the file's mistakes
	if report.Unread {
		return false
	}
	*s = merged
	return true
}

// Checker lets "moqmesh check" validate a settings file, together with the flags that its state folder remembers.
func Checker() service.Checker {
	var file string  // that is being checked
	var settled bool // whether its settings are valid, and have the name with which the service starts
	return service.Settings[Settings]{
		Schema: Schema, What: "moqmesh up",
		Validate: func(s *Settings, r *config.Report) config.Problems {
			file = r.File
			if len(r.Origins) == 0 && filepath.Base(r.File) != state.SettingsFile { // or every empty file would be taken for ours
				return config.Problems{{Text: "no settings"}}
			}
			nameKnown := s.addRememberedFlags(file)
			if s.Name == "" && s.PublicURL == "" { // it may be on the command line
				s.Name, nameKnown = "live.example.com", false
			}
			found := (&layout{folder: exampleFolder}).take(s)
			settled = nameKnown && len(found) == 0
			return found
		},
		Check: func(ctx context.Context, s Settings) config.Problems {
			found := s.checkAccess(ctx, file)
			if settled {
				found.Add("", (&layout{Settings: s}).checkOwnCertificate(ctx))
			}
			for _, p := range checkFiles(ctx, exampleServer(s, exampleFolder)) {
				if !slices.ContainsFunc(found, func(known config.Problem) bool { return known.Key == p.Key }) {
					found = append(found, p)
				}
			}
			return found
		},
		Advice: func(s Settings) config.Problems { return s.tls().Advice() },
	}
}
