package conf

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// MissingFiles looks at the files without which a relay does not start:
// certificates must fit their keys, CA files must hold a certificate, the rest must
// be there. [Report.Locate] gives the problems their places.
func MissingFiles(r Relay) config.Problems {
	var c checker
	c.found.Add("listen.tls.cert", certs.CheckPairs(r.Listen.TLS.Cert, r.Listen.TLS.Key)...)
	c.found.Add("web.https.cert", certs.CheckPairs(r.Web.HTTPS.Cert, r.Web.HTTPS.Key)...)
	if r.Connect.TLS.Cert != "" && r.Connect.TLS.Key != "" {
		c.found.Add("connect.tls.cert", certs.CheckPairs([]string{r.Connect.TLS.Cert}, []string{r.Connect.TLS.Key})...)
	}
	if r.Admin.Cert != "" && r.Admin.Key != "" {
		c.found.Add("admin.cert", certs.CheckPairs([]string{r.Admin.Cert}, []string{r.Admin.Key})...)
	}
	c.found.Add("listen.tls.root", certs.CheckRoots(r.Listen.TLS.Root)...)
	c.found.Add("web.https.root", certs.CheckRoots(r.Web.HTTPS.Root)...)
	c.found.Add("connect.tls.root", certs.CheckRoots(r.Connect.TLS.Root)...)
	if len(r.Listen.TLS.ACME) > 0 && r.ACME.Root != "" {
		c.found.Add("acme.root", certs.CheckRoots([]string{r.ACME.Root})...)
	}
	c.exists("acme.eab_key_file", r.ACME.KeyFile, false)
	c.exists("auth.key", local(r.Auth.Key), false)
	c.exists("auth.key_dir", local(r.Auth.KeyDir), true)
	c.exists("auth.scope_file", r.Auth.ScopeFile, false)
	c.exists("admin.key_file", r.Admin.KeyFile, false)
	c.exists("cluster.token", r.Cluster.Token, false)
	if r.SessionLog.File != "" {
		c.exists("session_log.file", filepath.Dir(r.SessionLog.File), true)
	}
	return c.found
}

// checkFiles is MissingFiles, and also looks at files that a relay waits for, or makes.
func checkFiles(_ context.Context, r Relay) config.Problems {
	c := checker{found: MissingFiles(r)}
	for i, p := range c.found {
		if p.Key == "auth.scope_file" && r.Admin.Listen == "" {
			c.found[i].Later = "" // a relay with an agent has an admin port
		}
	}
	c.exists("cluster.connect_api", strings.TrimPrefix(local(r.Cluster.ConnectAPI), "file://"), false)
	c.exists("quic.qlog", r.QUIC.QLog, true)
	return c.found
}

// EndedCertificates looks at certificates that a relay shows though nobody trusts them at
// now, which does not keep it from starting.
func EndedCertificates(r Relay, now time.Time) config.Problems {
	var c checker
	c.valid("listen.tls.cert", r.Listen.TLS.Cert, now)
	c.valid("web.https.cert", r.Web.HTTPS.Cert, now)
	c.valid("connect.tls.cert", []string{r.Connect.TLS.Cert}, now)
	c.valid("admin.cert", []string{r.Admin.Cert}, now)
	return c.found
}

// rsaCertificates reports the listeners' certificates that make handshakes expensive.
func rsaCertificates(r Relay) (found config.Problems) {
	found.Add("listen.tls.cert", certs.CheckRSA(r.Listen.TLS.Cert...)...)
	found.Add("web.https.cert", certs.CheckRSA(r.Web.HTTPS.Cert...)...)
	found.Add("admin.cert", certs.CheckRSA(r.Admin.Cert)...)
	return found
}

// valid leaves what it cannot read to MissingFiles.
func (c *checker) valid(key string, certs []string, now time.Time) {
	for _, name := range certs {
		text, _ := config.ReadFile(name)
		block, _ := pem.Decode(text)
		if block == nil {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			continue
		}
		c.fail(now.After(cert.NotAfter), key, "%s expired at %s: clients refuse it", name, cert.NotAfter.Format(time.RFC3339))
		c.fail(now.Before(cert.NotBefore), key, "%s is not valid before %s: clients refuse it until then", name, cert.NotBefore.Format(time.RFC3339))
	}
}

func (c *checker) exists(key, name string, directory bool) {
	if name == "" {
		return
	}
	info, err := os.Stat(name)
	if err != nil {
		c.found.Add(key, text.FileError(err))
		return
	}
	c.fail(info.IsDir() && !directory, key, "%s is a directory, want a file", name)
	c.fail(!info.IsDir() && directory, key, "%s is a file, want a directory", name)
}

// local gives what is a path, and "" for a URL of the web.
func local(place string) string {
	if strings.HasPrefix(place, "http://") || strings.HasPrefix(place, "https://") {
		return ""
	}
	return place
}
