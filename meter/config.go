package meter

import (
	"cmp"
	"net/url"
	"regexp"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

// Config is the configuration of an agent. The zero value of a field means "none".
type Config struct {
	API     []string `key:"api.url" flag:"api" was:"api" help:"URL of the control API; repeat it for several instances: each gets every heartbeat"`
	KeyFile string   `key:"api.key_file" was:"key_file" help:"file whose first line is the API's meter key; reloaded when it changes"`
	Node    string   `key:"node" help:"id of this relay in the fleet file; without it no heartbeats are sent"`

	AdminURL     string `key:"admin.url" was:"admin_url" help:"URL of the relay's admin port, such as http://127.0.0.1:4481"`
	AdminKeyFile string `key:"admin.key_file" was:"admin_key_file" help:"file whose first line is the key of the admin port; reloaded when it changes"`

	ScopeFile       string `key:"auth.scope_file" was:"scope_file" help:"the relay's auth.scope_file, which the agent writes"`
	CoordinatorFile string `key:"cluster.coordinator_file" was:"coordinator_file" help:"the relay's cluster.coordinator_file, into which the agent merges the API's routes"`

	RelayPIDFile string  `key:"relay_pid_file" help:"file with the relay's process id, to report the CPU time and memory of the relay and not of the host"`
	CPUCores     float64 `key:"cpu_cores" help:"CPU cores that the relay may use; 0 = all of the host"`
	MemLimitMB   uint64  `key:"mem_limit_mb" help:"memory that the relay may use, in MiB; 0 = report how much of the host's memory is in use"`

	Log        string `key:"session_log.file" was:"log" help:"the relay's session_log.file, whose records are sent to the API as usage; empty = none"`
	RelayID    string `key:"relay_id" help:"name of this relay in usage records; default: node"`
	OffsetFile string `key:"offset_file" help:"file that records how much of the log has been sent; default: the log's name with .offset appended"`

	UsageTimeout time.Duration `key:"api.usage_timeout" help:"how long a stop waits for the API to take the rest of the session log, if that does not outlive the program; 0 = one attempt"`

	Once   bool `key:"once" help:"send one heartbeat, carry out the reply and exit: status 0 if the relay and every API answered, else 1"`
	DryRun bool `key:"dry_run" help:"print the heartbeat instead of sending it, and exit"`

	InternalListen config.HostPort `key:"internal.listen" help:"TCP address for /metrics, /health and /ready in plain HTTP; keep it on loopback"`
	Logging        logging.Config  `key:"log"`
}

// Default is the configuration before any source is read.
func Default() Config { return Config{Logging: logging.Default} }

// WithDefaults sets defaults that depend on other settings.
func (c Config) WithDefaults() Config {
	c.RelayID = cmp.Or(c.RelayID, c.Node)
	if c.OffsetFile == "" && c.Log != "" {
		c.OffsetFile = usageupload.OffsetFile(c.Log)
	}
	return c
}

var nodeID = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Validate returns all errors in c. It opens no files.
func (c Config) Validate() config.Problems {
	var found config.Problems
	found.AddIf(len(c.API) == 0 && !c.DryRun, "api.url", "missing: want the URL of the control API")
	for _, a := range c.API {
		found.AddIf(!plainURL(a), "api.url", "want an http or https URL without user, query or fragment")
	}
	found.AddIf(len(c.API) > 0 && c.KeyFile == "" && !c.DryRun, "api.key_file", "missing: the API asks for its meter key")
	idle := c.Node == "" && c.Log == "" && c.ScopeFile == ""
	found.AddIf(idle, "node", "missing: without node, session_log.file and auth.scope_file there is nothing to do")
	found.AddIf(c.Node != "" && !nodeID.MatchString(c.Node), "node", "found %.80q, want a-z, 0-9 and -, at most 63 of them", c.Node)
	found.AddIf(c.Node == "" && (c.Once || c.DryRun), "node", "missing: there is no heartbeat without it")
	found.AddIf(c.Node != "" && c.AdminURL == "", "admin.url", "missing: heartbeats say how the relay is")
	found.AddIf(c.AdminURL != "" && !plainURL(c.AdminURL), "admin.url", "want a URL such as http://127.0.0.1:4480")
	found.AddIf(c.AdminURL != "" && c.AdminKeyFile == "", "admin.key_file", "missing: the admin port asks for its key")
	found.AddIf(c.Log != "" && c.Node == "" && c.RelayID == "", "relay_id", "missing: usage needs the name of the relay")
	found.AddIf(c.CPUCores < 0 || c.CPUCores > 1<<16, "cpu_cores", "found %v, want a number of cores", c.CPUCores)
	found.AddIf(c.MemLimitMB > 1<<30, "mem_limit_mb", "found %d, want MiB", c.MemLimitMB)
	for i, p := range found {
		if idle && c.AdminURL == "" && (p.Key == "node" || p.Key == "api.key_file") {
			found[i].Later = "it has to come from the command line, as in moqmesh-meter@.service"
		}
	}
	return found
}

// InClear returns the APIs to which the key would be sent unencrypted over a network.
func (c Config) InClear() (urls []string) {
	for _, a := range c.API {
		if u, err := url.Parse(a); err == nil && controlapi.InClear(u) {
			urls = append(urls, a)
		}
	}
	return urls
}

func plainURL(s string) bool {
	u, err := text.WebURL(s)
	return err == nil && u.User == nil && u.RawQuery == "" && u.Fragment == ""
}
