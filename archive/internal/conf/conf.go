// Package conf has the settings of moqmesh-archive: one struct whose fields define key, flag, variable and help.
package conf

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
	"github.com/moqmesh/moqmesh/token"
)

// Config configures an archive. The zero value of a field means "none".
type Config struct {
	Connect relaylink.Config  `key:"connect"`
	Folder  string            `key:"folder" help:"folder of the recordings, on a local disk; one for each archive"`
	Record  Record            `key:"record"`
	API     API               `key:"api"`
	Member  memberconf.Config `key:"member"`

	Retention Retention `key:"retention" reload:"live"`
	S3        S3        `key:"s3"`

	Push Push `key:"push"`

	Linger time.Duration `key:"linger" help:"how long the newest recording of a broadcast stays announced after its end; others are announced when they are opened"`
	Cache  config.Bytes  `key:"cache.capacity" was:"cache" help:"memory for groups on their way to the disk or to viewers; those of the last seconds may take more. 0 = an eighth of the machine's or control group's, at most 128MiB"`

	Listen     config.HostPort     `key:"listen" help:"TCP address for lists of recordings and clips, such as :8891; plain HTTP unless tls.cert or tls.acme is set"`
	TLS        TLS                 `key:"tls"`
	ACME       certs.Authority     `key:"acme"`
	Clips      Clips               `key:"clips"`
	Auth       httpgate.Auth       `key:"auth"`
	SessionLog httpgate.SessionLog `key:"session_log"`

	TrustedProxies []string `key:"trusted_proxies" help:"addresses and networks of proxies whose X-Forwarded-For header is trusted"`

	InternalListen config.HostPort `key:"internal.listen" was:"internal_listen" help:"TCP address for /metrics, /health and /ready in plain HTTP; keep it on loopback"`
	Logging        logging.Config  `key:"log"`
}

// Record says what is recorded.
type Record struct {
	Broadcasts    []string `key:"broadcasts" flag:"record" reload:"live" help:"patterns of the broadcasts to record, such as \"live/**\""`
	Tracks        []string `key:"tracks" help:"tracks to record beside those that a broadcast's catalogs name, such as chat"`
	MaxBroadcasts int      `key:"max_broadcasts" help:"how many broadcasts are recorded at a time"`
}

// API names a control API.
type API struct {
	URL     string `key:"url" flag:"api" was:"api.url" secret:"url" help:"URL of a control API, such as https://api.example/, whose streams are recorded if they ask for it"`
	KeyFile string `key:"key_file" help:"file with the key of the agents; read again for each request"`

	UsageTimeout time.Duration `key:"usage_timeout" help:"how long a stop waits for the API to take the rest of the session log, if that does not outlive the program; 0 = one attempt"`
}

// Key returns the key for the API.
func (a API) Key() (string, error) { return memberconf.API(a).Key() }

// TLS is the certificates of the listener.
type TLS struct {
	Cert []string `key:"cert" help:"PEM files of certificate chains, in the same order as key; reloaded when they change"`
	Key  []string `key:"key" help:"PEM files of private keys"`
	ACME []string `key:"acme" help:"host names to get certificates for from the authority of [acme], which connects to port 443 or 80"`
}

// ServerTLS returns the settings of the listener's certificates.
func (c Config) ServerTLS() servertls.Config {
	named := func(files []string) []string { // cert = "" means none
		return slices.DeleteFunc(slices.Clone(files), func(name string) bool { return name == "" })
	}
	return servertls.Config{Cert: named(c.TLS.Cert), Key: named(c.TLS.Key), ACME: c.TLS.ACME, Authority: c.ACME}
}

// minCache holds the largest group.
const minCache = 32 << 20

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{
		Record: Record{MaxBroadcasts: 2000}, Retention: defaultRetention, S3: defaultS3, ACME: certs.DefaultAuthority,
		Linger: 24 * time.Hour, SessionLog: httpgate.DefaultSessionLog, Logging: logging.Default,
	}
}

const commandsHelp = `Commands, which come before the settings, change no recording, and work while the archive runs:
  dry-run   say what these settings would hide and delete
  probe     check that the bucket takes uploads and deletes, and holds no other archive
  verify    read every chunk of the folder or bucket, and name what is missing or damaged`

// Schema describes the settings.
func Schema() *config.Schema[Config] {
	return config.New(Default(), config.Options{
		Program: "moqmesh-archive", Version: build.Read().Version, Prefix: "MOQMESH_ARCHIVE_",
		Summary: "moqmesh-archive records broadcasts, replays them through the relays, cuts clips and restreams.",
		Example: commandsHelp,
	})
}

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() config.Problems {
	found := append(c.Connect.Validate(), c.ServerTLS().Validate()...)
	found.AddIf(c.Folder == "", "folder", "missing: want the folder for the recordings")
	if _, err := token.ParsePatterns(c.Record.Broadcasts); err != nil {
		found.Add("record.broadcasts", err)
	}
	api, err := url.Parse(c.API.URL)
	found.AddIf(c.API.URL != "" && (err != nil || api.Host == "" || api.Scheme != "https" && api.Scheme != "http"), "api.url", "want a URL such as https://api.example/")
	found.AddIf((c.API.URL == "") != (c.API.KeyFile == ""), "api.key_file", "needs api.url, and the other way round")
	if _, err := c.Push.Destinations(); err != nil {
		found.Add("push.to", err)
	}
	found.AddIf(c.Record.MaxBroadcasts < 1, "record.max_broadcasts", "want 1 or more")
	found.AddIf(c.Clips.Memory != 0 && c.Clips.Memory < minClipMemory, "clips.memory", "want at least 16MiB, or 0")
	found.AddIf(c.Cache != 0 && c.Cache < minCache, "cache.capacity", "want at least 32MiB, or 0")
	found.AddIf(c.ServerTLS().Enabled() && c.Listen == "", "listen", "missing: tls.cert and tls.acme belong to it")
	found.AddIf(c.Listen != "" && c.Auth.Empty(), "auth.key", "missing: listen needs auth.key, auth.key_dir, auth.scope_file or auth.public")
	found.AddIf(c.Member.Enabled() && c.Listen != "" && c.Auth.ScopeFile == "", "auth.scope_file", "missing: a member keeps the keys of the control API there")
	found.AddIf(c.Auth.ScopeFile != "" && c.API.URL == "", "api.url", "missing: only the API knows which stream of auth.scope_file owns a recording")
	found.AddIf(len(c.Member.URLs) > 0 && c.Listen == "", "listen", "missing: member.urls lead to it")
	found = append(found, c.Member.Validate(memberconf.API(c.API))...)
	found = append(found, c.S3.validate()...)
	found = append(found, c.Auth.Validate()...)
	found.Add("trusted_proxies", forwarded.Check(c.TrustedProxies)...)
	return append(found, c.SessionLog.Validate()...)
}

// CheckFiles reads the files that valid settings name, and reports those that cannot be used.
func (c Config) CheckFiles(ctx context.Context) config.Problems {
	if len(c.Validate()) > 0 {
		return nil // the same mistakes would be reported again
	}
	found := slices.Concat(c.Connect.CheckFiles(), c.Auth.Managed(c.Member.Enabled()).CheckFiles(ctx), c.SessionLog.CheckFiles(), c.ServerTLS().CheckFiles())
	if c.API.KeyFile != "" {
		_, err := c.API.Key()
		found.Add("api.key_file", err)
	}
	for key, file := range map[string]string{"push.root": c.Push.Root, "s3.root": c.S3.Root} {
		_, err := Trust(ctx, file)
		found.Add(key, err)
	}
	_, err := c.S3.Secret()
	found.Add("s3.secret_key_file", err)
	return found
}

// Trust returns the TLS settings that trust the authorities in a file, or for "" those of the system.
func Trust(ctx context.Context, file string) (*tls.Config, error) {
	if file == "" {
		return new(tls.Config), nil
	}
	return certs.ClientTLS(ctx, certs.ClientConfig{Roots: []string{file}})
}

// readKey returns the first line of a file that is not empty.
func readKey(file string) (string, error) {
	data, err := config.ReadFile(file)
	if err != nil {
		return "", err
	}
	key, _, _ := strings.Cut(strings.TrimSpace(string(data)), "\n")
	if key == "" {
		return "", fmt.Errorf("%s is empty", file)
	}
	return strings.TrimSpace(key), nil
}
