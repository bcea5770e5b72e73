package relaylink

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Config is the table "connect" of a program's settings.
type Config struct {
	URLs      []string `key:"urls" flag:"connect" secret:"url" help:"URLs of relays, the best first, such as https://relay.example/; broadcast names are relative to their path"`
	TokenFile string   `key:"token_file" help:"file with a token from 'moqmesh token sign --cluster'; read again when the relays refuse it"`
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
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: "connect." + key, Text: text})
		}
	}
	fail(len(c.URLs) == 0, "urls", "missing: want the URL of a relay, such as https://relay.example/")
	fail(len(c.URLs) > client.MaxRelays, "urls", fmt.Sprintf("want at most %d URLs", client.MaxRelays))
	for _, relay := range c.URLs {
		_, err := transport.ParseURL(relay)
		fail(err != nil, "urls", "want URLs such as https://relay.example/")
	}
	fail((c.TLS.Cert == "") != (c.TLS.Key == ""), "tls.cert", "needs connect.tls.key, and the other way round")
	for _, f := range c.TLS.Fingerprint {
		if _, err := certs.ParseFingerprint(f); err != nil {
			fail(true, "tls.fingerprint", err.Error())
		}
	}
	return found
}

// CheckFiles reads the files that c names, and reports those that cannot be used.
func (c Config) CheckFiles(ctx context.Context) (found config.Problems) {
	if _, err := c.token(); err != nil {
		found = append(found, config.Problem{Key: "connect.token_file", Text: err.Error()})
	}
	if _, err := certs.ClientTLS(ctx, c.TLS.client()); err != nil {
		found = append(found, config.Problem{Key: "connect.tls", Text: err.Error()})
	}
	return found
}

func (t TLS) client() certs.ClientConfig {
	return certs.ClientConfig{Roots: t.Root, Fingerprints: t.Fingerprint, Insecure: t.Insecure, Cert: t.Cert, Key: t.Key}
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

// addresses returns the URLs to dial. Those without a token of their own get the one from the file.
func (c Config) addresses() ([]string, error) {
	token, err := c.token()
	if err != nil || token == "" {
		return c.URLs, err
	}
	all := make([]string, len(c.URLs))
	for i, relay := range c.URLs {
		u, err := url.Parse(relay)
		if err != nil {
			return nil, fmt.Errorf("URL %d of connect.urls cannot be read", i+1) // the error would show its token
		}
		if q := u.Query(); !q.Has("jwt") {
			q.Set("jwt", token)
			u.RawQuery = q.Encode()
		}
		all[i] = u.String()
	}
	return all, nil
}
