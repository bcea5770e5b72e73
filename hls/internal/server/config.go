package server

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
)

// Config configures an HLS server.
type Config struct {
	Listen         config.HostPort `key:"listen" help:"TCP address for plain HTTP, such as :8888, for a CDN or a proxy in front"`
	InternalListen config.HostPort `key:"internal.listen" was:"internal_listen" help:"TCP address for /metrics, /health and /ready in plain HTTP; keep it on loopback"`
	TrustedProxies []string        `key:"trusted_proxies" help:"addresses and networks of proxies whose X-Forwarded-For header is trusted"`
	ResumeFile     string          `key:"resume_file" help:"file in which the server leaves its live playlists and their media when it stops, to continue them if it starts again within 10 s; empty = none"`

	Connect    relaylink.Config    `key:"connect"`
	API        memberconf.API      `key:"api"`
	Member     memberconf.Config   `key:"member"`
	TLS        TLS                 `key:"tls"`
	ACME       certs.Authority     `key:"acme"`
	Auth       httpgate.Auth       `key:"auth"`
	CDN        CDN                 `key:"cdn"`
	Archive    Archive             `key:"archive"`
	Index      Index               `key:"index"`
	Limits     Limits              `key:"limits"`
	SessionLog httpgate.SessionLog `key:"session_log"`
	Logging    logging.Config      `key:"log"`
}

// TLS is the listener for HTTPS.
type TLS struct {
	Listen   config.HostPort `key:"listen" help:"TCP address for HTTPS and HTTP/2, such as :443; Apple's players need it for low latency"`
	Cert     []string        `key:"cert" help:"PEM files of certificate chains, in the same order as key; reloaded when they change"`
	Key      []string        `key:"key" help:"PEM files of private keys"`
	ACME     []string        `key:"acme" help:"host names to get certificates for from the authority of [acme], which connects to port 443 or 80"`
	Generate []string        `key:"generate" help:"host names for a self-signed certificate, for tests"`
}

func (c Config) serverTLS() servertls.Config {
	return servertls.Config{Cert: c.TLS.Cert, Key: c.TLS.Key, ACME: c.TLS.ACME, Generate: c.TLS.Generate, Authority: c.ACME}
}

// Advice reports what "moqmesh check" only warns of.
func (c Config) Advice() config.Problems { return c.serverTLS().Advice() }

// CDN says how a CDN that verifies tokens itself is recognised.
type CDN struct {
	SecretFile string `key:"secret_file" help:"file with secrets, one a line; a request with one in the header Moqmesh-CDN-Secret may read everything, and its answer may be cached for everybody; reloaded when it changes"`
}

// Archive says where recordings are opened that are not announced.
type Archive struct {
	URL       string `key:"url" secret:"url" help:"URL of an archive's HTTP API, to open recordings that it does not announce"`
	TokenFile string `key:"token_file" help:"file with a token that may rewind everything there; default: the viewer's token, which requests with a CDN's secret lack"`
}

// Index is for broadcasts that come without an HLS index.
type Index struct {
	Own    bool          `key:"own" help:"cut segments and number takeovers here if neither the publisher nor an archive does; unless you set it, it is off while the control API knows several HLS servers"`
	Chosen bool          // Own has been set, and holds however many servers there are
	Target time.Duration `key:"/hls.target" was:"index.target" help:"target duration of such segments, 2s to 10s; 0 = the interval between key frames"`
	Part   time.Duration `key:"/hls.part" was:"index.part" help:"part target of such segments, from 200ms; it is rounded up to whole frames"`
}

// Limits bound what clients can make the server use.
type Limits struct {
	Memory      config.Bytes `key:"memory" help:"memory for segments, which accounts share; the process needs up to three times as much. 0 = a third of the machine's or control group's, at most 1GiB"`
	Broadcasts  int          `key:"broadcasts" help:"broadcasts and recordings that are served at once, which accounts share"`
	Connections int          `key:"connections" help:"connections of each listener, which accounts share; 0 = 4096 in all for each GiB of the machine's or control group's memory, at most 20000 each"`
}

const (
	minMemory = 16 << 20
	// memoryFactor is how many times limits.memory the process needs: beside it a half for what comes from relays, a half for what
	// is being sent, an eighth for what is being loaded, and the rest for connections and garbage.
	memoryFactor = 3
)

// memoryWithin returns the bytes for segments in a process that has a budget.
func (l Limits) memoryWithin(budget int64) int64 {
	return cmp.Or(int64(l.Memory), min(max(budget/memoryFactor, minMemory), 1<<30))
}

// connectionsWithin returns the limit for each of the public listeners of a process that has a budget.
func (c Config) connectionsWithin(budget int64) int {
	if c.Listen != "" && c.TLS.Listen != "" {
		budget /= 2
	}
	return cmp.Or(c.Limits.Connections, httpserve.ConnectionsWithin(budget, 20_000))
}

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{
		ACME: certs.DefaultAuthority, Index: Index{Own: true, Part: hlsindex.DefaultPart},
		Limits:         Limits{Broadcasts: 1000},
		TrustedProxies: []string{"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "::1", "fc00::/7"},
		SessionLog:     httpgate.DefaultSessionLog, Logging: logging.Default,
	}
}

// Schema describes the settings of moqmesh-hls.
func Schema(version string) *config.Schema[Config] {
	return config.New(Default(), config.Options{
		Program: "moqmesh-hls", Version: version, Prefix: "MOQMESH_HLS_",
		Summary: "moqmesh-hls serves the live and recorded broadcasts of a relay as HLS and Low-Latency HLS.",
	})
}

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() config.Problems {
	found := slices.Concat(c.Connect.Validate(), c.Auth.Validate(), c.SessionLog.Validate(), c.serverTLS().Validate())
	found = append(found, c.Member.Validate(c.API)...)
	found.Add("trusted_proxies", forwarded.Check(c.TrustedProxies)...)
	found.AddIf(!c.Member.Enabled() && c.API != memberconf.API{}, "member.id", "missing: api.url and api.key_file belong to it")
	found.AddIf(c.Member.Enabled() && c.Auth.ScopeFile == "", "auth.scope_file", "missing: a member keeps the keys of the control API there")
	secure := c.serverTLS().Enabled()
	found.AddIf(c.Listen == "" && c.TLS.Listen == "", "listen", "missing: want an address such as :8888, or tls.listen")
	found.AddIf(c.TLS.Listen != "" && !secure, "tls.listen", "needs tls.cert, tls.acme or tls.generate")
	found.AddIf(c.TLS.Listen == "" && secure, "tls.listen", "missing: no other listener shows a certificate")
	found.AddIf(c.Auth.Empty() && c.CDN.SecretFile == "", "auth.key", "missing: without auth.key, auth.key_dir, auth.scope_file, auth.public and cdn.secret_file nobody may watch")
	u, err := url.Parse(c.Archive.URL)
	found.AddIf(c.Archive.URL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https"), "archive.url", "want a URL such as http://archive.example:8891/")
	found.AddIf(c.Archive.URL == "" && c.Archive.TokenFile != "", "archive.url", "missing: archive.token_file belongs to it")
	found.Add("hls.target", hlsindex.CheckTarget(c.Index.Target))
	found.Add("hls.part", hlsindex.CheckPart(c.Index.Part))
	found.AddIf(c.Limits.Memory != 0 && c.Limits.Memory < minMemory, "limits.memory", "want at least 16MiB, or 0")
	found.AddIf(c.Limits.Broadcasts < 1, "limits.broadcasts", "want at least 1")
	found.AddIf(c.Limits.Connections < 0, "limits.connections", "want at least 1, or 0")
	return found
}

// CheckFiles reads the files that a valid configuration names, and reports those that cannot be used.
func (c Config) CheckFiles(ctx context.Context) config.Problems {
	if len(c.Validate()) > 0 {
		return nil // the same mistakes would be reported again
	}
	found := slices.Concat(c.Connect.CheckFiles(), c.Auth.Managed(c.Member.Enabled()).CheckFiles(ctx), c.API.CheckFiles(),
		c.SessionLog.CheckFiles(), c.serverTLS().CheckFiles())
	_, err := openSecrets(ctx, c.CDN.SecretFile, nil)
	found.Add("cdn.secret_file", err)
	_, err = c.Archive.token()
	found.Add("archive.token_file", err)
	return found
}

// token reads the token's file; "" = there is none.
func (a Archive) token() (string, error) {
	if a.TokenFile == "" {
		return "", nil
	}
	data, err := config.ReadFile(a.TokenFile)
	token := strings.TrimSpace(string(data))
	if err == nil && !message.IsToken(token) {
		return "", errors.New(a.TokenFile + " holds no token: want the output of 'moqmesh token sign'")
	}
	return token, err
}
