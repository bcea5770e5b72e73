package conf

import (
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/internal/service"
)

// Prefix begins the name of every variable.
const Prefix = "MOQMESH_API_"

func schema() *config.Schema[Control] {
	return config.New(Default(), config.Options{
		Program: "moqmesh-control", Version: build.Read().Version, Prefix: Prefix,
		Summary: "moqmesh-control is the control API of a fleet of relays.",
		Unsupported: []config.Unsupported{
			{Key: "operator_alert_url", Note: "a webhook's URL is a secret; write it into a file and name that in operator_alert_url_file"},
		},
	})
}

// Load merges the command line (without the program's name), the environment and the
// file that the command line names, and validates the result. It reads nothing by
// itself: env and readFile are usually [os.LookupEnv] and [config.ReadFile].
//
// The error holds every problem of every source, each with its place, or is a
// [*config.Stop] when the command line asks for an answer; [config.Exit] handles both.
func Load(args []string, env func(string) (string, bool), readFile func(string) ([]byte, error)) (Control, *config.Report, error) {
	return schema().Load(config.Sources{Args: args, Env: env, ReadFile: readFile}, Settings().Validate)
}

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[Control] {
	return service.Settings[Control]{
		Schema: schema(), What: "a control API", Check: checkFiles,
		Validate: func(c *Control, _ *config.Report) config.Problems { return c.problems() },
		Logging:  func(c Control) logging.Config { return c.Log },
		Advice:   func(c Control) config.Problems { return c.ServerTLS().Advice() },
		URLHint:  func(string) string { return "give a relay as --relays URL, or a database as --store URL" },
	}
}

// LoadStore is Load for commands that only use the store: they need no relays.
func LoadStore(args []string, env func(string) (string, bool), readFile func(string) ([]byte, error)) (Control, error) {
	c, _, err := schema().Load(config.Sources{Args: args, Env: env, ReadFile: readFile}, nil)
	return c, err
}

// Strays are variables that look like misspelt settings.
func Strays(environ []string) config.Problems { return schema().Strays(environ) }

// Keys describes every setting, for documentation.
func Keys() []config.Key { return schema().Keys() }

// Manual describes the settings for the man page and for completions.
func Manual() manual.Command { return schema().Manual() }
