// Package conf has the settings of moqmesh-archive: one struct whose fields define key, flag, variable and help.
package conf

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/httpgate"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/relaylink"
	"github.com/moqmesh/moqmesh/token"
)

// Config configures an archive. The zero value of a field means "none".
type Config struct {
	Connect relaylink.Config `key:"connect"`
	Folder  string           `key:"folder" help:"folder of the recordings, on a local disk; one for each archive"`
	Record  Record           `key:"record"`
	API     API              `key:"api"`

	Retention Retention `key:"retention" reload:"live"`
	S3        S3        `key:"s3"`

	Push Push `key:"push"`

	Linger time.Duration `key:"linger" help:"how long the newest recording of a broadcast stays announced after its end; others are announced when they are opened"`
	Cache  config.Bytes  `key:"cache" help:"memory for groups on their way to the disk or to viewers; at least four seconds of all that is recorded"`

	Listen     config.HostPort     `key:"listen" help:"TCP address for lists of recordings and clips, such as :8891; plain HTTP unless tls.cert is set"`
	TLS        TLS                 `key:"tls"`
	Auth       httpgate.Auth       `key:"auth"`
	SessionLog httpgate.SessionLog `key:"session_log"`

	InternalListen config.HostPort `key:"internal_listen" help:"TCP address for /metrics, /health and /ready in plain HTTP; keep it on loopback"`
	Logging        logging.Config  `key:"logging"`
}

// Record says what is recorded.
type Record struct {
	Broadcasts    []string `key:"broadcasts" flag:"record" reload:"live" help:"patterns of the broadcasts to record, such as \"live/**\""`
	Tracks        []string `key:"tracks" help:"tracks to record beside those that a broadcast's catalogs name, such as chat"`
	MaxBroadcasts int      `key:"max_broadcasts" help:"how many broadcasts are recorded at a time"`
}

// API names a control API.
type API struct {
	URL     string `key:"url" secret:"url" help:"URL of a control API, such as https://api.example/, whose streams are recorded if they ask for it"`
	KeyFile string `key:"key_file" help:"file with the key of the agents; read again for each request"`
}

// Key returns the key for the API.
func (a API) Key() (string, error) { return readKey(a.KeyFile) }

// Retention says how much is kept.
type Retention struct {
	Age          time.Duration `key:"age" help:"delete what is older; 0 = no limit"`
	Bytes        config.Bytes  `key:"bytes" help:"delete the oldest when all recordings together are larger; 0 = no limit"`
	MinFree      config.Amount `key:"min_free" help:"delete the oldest when the disk has less free; without effect with s3.url"`
	AccountAge   time.Duration `key:"account_age" help:"like age, for accounts without a limit of their own; an account is the first segment of names"`
	AccountBytes config.Bytes  `key:"account_bytes" help:"like bytes, for each account without a limit of its own"`
}

// S3 names a bucket.
type S3 struct {
	URL           string `key:"url" secret:"url" help:"where sealed chunks move to, as https://HOST/BUCKET or https://HOST/BUCKET/PREFIX; one for each archive"`
	Region        string `key:"region" help:"region of the bucket"`
	AccessKey     string `key:"access_key" help:"id of the access key"`
	SecretKey     string `key:"secret_key" secret:"yes" help:"its secret"`
	SecretKeyFile string `key:"secret_key_file" help:"file with its secret"`
	Role          bool   `key:"role" help:"use the role of this machine or pod instead of a key; asks the cloud's metadata service"`
	Root          string `key:"root" help:"PEM file of authorities to trust instead of the system's"`
}

// TLS is the certificate of the listener.
type TLS struct {
	Cert string `key:"cert" help:"PEM file of a certificate chain for listen; reloaded when it changes"`
	Key  string `key:"key" help:"PEM file of its private key"`
}

// minCache holds the largest group.
const minCache = 32 << 20

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{
		Record: Record{MaxBroadcasts: 2000}, Retention: Retention{MinFree: config.Amount{Percent: 5}}, S3: S3{Region: "us-east-1"},
		Linger: 24 * time.Hour, Cache: 128 << 20, SessionLog: httpgate.DefaultSessionLog, Logging: logging.Default,
	}
}

// Schema describes the settings.
func Schema() *config.Schema[Config] {
	return config.New(Default(), config.Options{
		Program: "moqmesh-archive", Version: build.Read().Version, Prefix: "MOQMESH_ARCHIVE_",
		Summary: "moqmesh-archive records broadcasts, replays them through the relays, cuts clips and restreams.",
	})
}

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() config.Problems {
	found := c.Connect.Validate()
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: key, Text: text})
		}
	}
	fail(c.Folder == "", "folder", "missing: want the folder for the recordings")
	if _, err := token.ParsePatterns(c.Record.Broadcasts); err != nil {
		fail(true, "record.broadcasts", err.Error())
	}
	api, err := url.Parse(c.API.URL)
	fail(c.API.URL != "" && (err != nil || api.Host == "" || api.Scheme != "https" && api.Scheme != "http"), "api.url", "want a URL such as https://api.example/")
	fail((c.API.URL == "") != (c.API.KeyFile == ""), "api.key_file", "needs api.url, and the other way round")
	if _, err := c.Push.Destinations(); err != nil {
		fail(true, "push.to", err.Error())
	}
	fail(c.Record.MaxBroadcasts < 1, "record.max_broadcasts", "want 1 or more")
	for key, age := range map[string]time.Duration{"retention.age": c.Retention.Age, "retention.account_age": c.Retention.AccountAge} {
		fail(age != 0 && age < time.Minute, key, "want at least 1m, or 0 for no limit")
	}
	fail(c.Retention.MinFree.Percent > 90, "retention.min_free", "want at most 90%")
	fail(c.Cache < minCache, "cache", "want at least 32MiB")
	fail((c.TLS.Cert == "") != (c.TLS.Key == ""), "tls.cert", "needs tls.key, and the other way round")
	fail(c.TLS.Cert != "" && c.Listen == "", "listen", "missing: tls.cert belongs to it")
	fail(c.Listen != "" && c.Auth.Empty(), "auth.key", "missing: listen needs auth.key, auth.key_dir, auth.scope_file or auth.public")
	found = append(found, c.S3.validate()...)
	found = append(found, c.Auth.Validate()...)
	return append(found, c.SessionLog.Validate()...)
}

// CheckFiles reads the files that valid settings name, and reports those that cannot be used.
func (c Config) CheckFiles(ctx context.Context) config.Problems {
	found := append(c.Connect.CheckFiles(ctx), c.Auth.CheckFiles(ctx)...)
	note := func(key string, err error) {
		if err != nil {
			found = append(found, config.Problem{Key: key, Text: err.Error()})
		}
	}
	if c.TLS.Cert != "" {
		_, err := tls.LoadX509KeyPair(c.TLS.Cert, c.TLS.Key)
		note("tls.cert", err)
	}
	if c.API.KeyFile != "" {
		_, err := c.API.Key()
		note("api.key_file", err)
	}
	for key, file := range map[string]string{"push.root": c.Push.Root, "s3.root": c.S3.Root} {
		_, err := Trust(ctx, file)
		note(key, err)
	}
	_, err := c.S3.Secret()
	note("s3.secret_key_file", err)
	return found
}

func (s S3) validate() (found config.Problems) {
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: "s3." + key, Text: text})
		}
	}
	hasSecret := s.SecretKey != "" || s.SecretKeyFile != ""
	if s.URL == "" {
		fail(s.AccessKey != "" || hasSecret || s.Role, "url", "missing: the other settings of s3 belong to it")
		return found
	}
	u, err := url.Parse(s.URL)
	fail(err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || u.RawQuery != "" || strings.Trim(u.Path, "/") == "",
		"url", "want https://HOST/BUCKET, such as https://s3.eu-west-1.amazonaws.com/recordings")
	fail(s.Region == "", "region", "missing: want the region of the bucket, or us-east-1 if the server has none")
	fail(s.Role == (s.AccessKey != ""), "access_key", "want either s3.access_key or s3.role")
	fail(hasSecret != (s.AccessKey != "") || s.SecretKey != "" && s.SecretKeyFile != "", "secret_key", "s3.access_key needs either s3.secret_key or s3.secret_key_file")
	return found
}

// Secret returns the secret of the access key.
func (s S3) Secret() (string, error) {
	if s.SecretKeyFile == "" {
		return s.SecretKey, nil
	}
	return readKey(s.SecretKeyFile)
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
