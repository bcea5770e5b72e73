package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
)

func noVariables(string) (string, bool) { return "", false }

func loadIngest(_ context.Context, file string, check bool) (*config.Report, error) {
	schema := config.New(ingest.Default(), config.Options{Program: "moqmesh-ingest", Prefix: "MOQMESH_INGEST_"})
	_, rep, err := schema.Load(fileOnly(file), func(c *ingest.Config, _ *config.Report) config.Problems {
		if !check {
			return nil
		}
		return append(c.Validate(), checkIngestTLS(c.TLS)...)
	})
	return rep, err
}

// checkIngestTLS reads the certificates that an ingest would.
func checkIngestTLS(c ingest.TLS) (found config.Problems) {
	note := func(key string, err error) {
		if err != nil {
			found = append(found, config.Problem{Key: key, Text: err.Error()})
		}
	}
	if len(c.Fingerprint) > 0 {
		_, err := certs.NewClient(certs.ClientConfig{Roots: c.Root, Fingerprints: c.Fingerprint, Insecure: c.Insecure})
		note("tls.fingerprint", err)
	}
	for i := range min(len(c.Cert), len(c.Key)) {
		if _, err := tls.LoadX509KeyPair(c.Cert[i], c.Key[i]); err != nil {
			note("tls.cert", fmt.Errorf("read %s with %s: %w", c.Cert[i], c.Key[i], err))
		}
	}
	for _, file := range c.Root {
		pem, err := config.ReadFile(file)
		if err == nil && !x509.NewCertPool().AppendCertsFromPEM(pem) {
			err = fmt.Errorf("%s holds no certificate in PEM form", file)
		}
		note("tls.root", err)
	}
	return found
}
