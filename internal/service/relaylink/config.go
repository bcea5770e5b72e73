package relaylink

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Config is the table "connect" of a program's settings.
type Config struct {
	URLs      []string `key:"urls" flag:"connect" secret:"url" help:"URLs of relays, the best first, such as https://relay.example/; broadcast names are relative to their path"`
	TokenFile string   `key:"token_file" help:"file with a token from 'moqmesh token sign --cluster'; read again for each connection"`
	TLS       TLS      `key:"tls"`
}

// TLS says which relays to trust, and which certificate to show them.
type TLS struct {
	Root        []string `key:"root" help:"PEM files of authorities to trust instead of the system's"`
	Fingerprint []string `key:"fingerprint" help:"SHA-256 of the certificates to trust, in hex"`
	Insecure    bool     `key:"insecure" help:"trust every certificate"`
	Cert        string   `key:"cert" help:"PEM file of a client certificate, which makes this program a member of the cluster; reloaded when it changes"`
	Key         string   `key:"key" help:"PEM file of its private key"`
}

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() (found config.Problems) {
	found.AddIf(len(c.URLs) == 0, "connect.urls", "missing: want the URL of a relay, such as https://relay.example/")
	found.AddIf(len(c.URLs) > client.MaxRelays, "connect.urls", "want at most %d URLs", client.MaxRelays)
	for _, relay := range c.URLs {
		_, err := transport.ParseURL(relay)
		found.AddIf(err != nil, "connect.urls", "want URLs such as https://relay.example/")
	}
	found.AddIf((c.TLS.Cert == "") != (c.TLS.Key == ""), "connect.tls.cert", "needs connect.tls.key, and the other way round")
	for _, f := range c.TLS.Fingerprint {
		if _, err := certs.ParseFingerprint(f); err != nil {
			found.Add("connect.tls.fingerprint", err)
		}
	}
	return found
}

// CheckFiles reads the files that c names, and reports those that cannot be used.
func (c Config) CheckFiles() (found config.Problems) {
	_, err := c.token()
	found.Add("connect.token_file", err)
	found.Add("connect.tls.root", certs.CheckRoots(c.TLS.Root)...)
	if c.TLS.Cert != "" {
		found.Add("connect.tls.cert", certs.CheckPairs([]string{c.TLS.Cert}, []string{c.TLS.Key})...)
	}
	_, err = certs.NewClient(c.TLS.client())
	found.Add("connect.tls", err)
	return found
}

func (t TLS) client() certs.ClientConfig {
	return certs.ClientConfig{Roots: t.Root, Fingerprints: t.Fingerprint, Insecure: t.Insecure, Cert: t.Cert, Key: t.Key}
}

// Tokens returns those in the file and in the URLs that expire.
func (c Config) Tokens() []expiry.Credential {
	return append(expiry.TokenFile("connect.token_file", c.TokenFile), expiry.Tokens("connect.urls", c.URLs...)...)
}

// token reads the token's file; "" = there is none.
func (c Config) token() (string, error) {
	if c.TokenFile == "" {
		return "", nil
	}
	data, err := config.ReadFile(c.TokenFile)
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(data))
	if strings.Count(token, ".") != 2 {
		return "", fmt.Errorf("%s holds no token: want the output of 'moqmesh token sign --cluster'", c.TokenFile)
	}
	return token, nil
}

// claimsCluster reports whether a token with three parts has the claim "cluster". Only relays can verify it.
func claimsCluster(token string) bool {
	var claims struct{ Cluster bool }
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	return err == nil && json.Unmarshal(payload, &claims) == nil && claims.Cluster
}
