package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func noVariables(string) (string, bool) { return "", false }

func loadIngest(file string, check func(*ingest.Config, *config.Report) config.Problems) (*config.Report, error) {
	schema := config.New(ingest.Default(), config.Options{Program: "moqmesh-ingest", Prefix: "MOQMESH_INGEST_"})
	_, rep, err := schema.Load(config.Sources{Args: []string{"--", file}, Env: noVariables, ReadFile: config.ReadFile}, check)
	return rep, err
}

// isIngestFile reports whether a file has more settings of an ingest than of a relay. Its name breaks a tie.
func isIngestFile(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return false
	}
	_, asRelay, err := conf.Load([]string{"--", file}, noVariables, config.ReadFile)
	if err == nil {
		return false
	}
	asIngest, _ := loadIngest(file, nil)
	lead := len(asIngest.Origins) - len(asRelay.Origins)
	return lead > 0 || lead == 0 && strings.Contains(filepath.Base(file), "ingest")
}

// checkedLine is a problem in JSON, as the check of a relay's file gives it.
type checkedLine struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
	Key    string `json:"key,omitempty"`
	Text   string `json:"text"`
}

func checkedLines(all config.Problems) []checkedLine {
	lines := make([]checkedLine, len(all))
	for i, p := range all {
		lines[i] = checkedLine{p.Origin.Name, p.Origin.Line, p.Origin.Column, p.Key, p.Text}
	}
	return lines
}

// checkIngest is "moqmesh check" of an ingest's file.
func checkIngest(args []string, std streams) int {
	flags := newFlags("moqmesh check", "FILE.toml", "Validates an ingest's configuration file as moqmesh-ingest would, and the files that it names.\n")
	asJSON := flags.Bool("json", false, "print one JSON object")
	strict := flags.Bool("strict", false, "treat warnings as problems")
	rest, err := flags.parse(args, 1)
	if err != nil {
		return report(std, flags.Name(), err)
	}
	rep, err := loadIngest(rest[0], func(c *ingest.Config, _ *config.Report) config.Problems {
		return append(c.Validate(), checkIngestTLS(c.TLS)...)
	})
	problems, _ := errors.AsType[config.Problems](err)
	valid := err == nil && !(*strict && len(rep.Warnings) > 0)
	if *asJSON {
		e := json.NewEncoder(std.out)
		e.SetIndent("", "  ")
		if err := e.Encode(map[string]any{"file": rest[0], "valid": valid, "problems": checkedLines(problems), "warnings": checkedLines(rep.Warnings)}); err != nil {
			return report(std, flags.Name(), err)
		}
	} else {
		for _, p := range problems {
			fmt.Fprintln(std.out, p.Error())
		}
		for _, p := range rep.Warnings {
			fmt.Fprintln(std.out, "warning:", p.Error())
		}
		if valid {
			fmt.Fprintf(std.out, "%s is valid for an ingest\n", rest[0])
		}
	}
	if !valid {
		return exitFailed
	}
	return exitOK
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
