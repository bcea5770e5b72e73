package bench

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
)

// tunedNames are moq-relay 0.17 at all settings that are tried. Its best is the cheapest of them for a load.
var tunedNames = []string{"moq-relay", "moq-relay-tuned", "moq-relay-uring"}

// Tuned is moq-relay 0.17 with one worker, and with io_uring or MTU discovery. It refuses to start with both.
func Tuned(program string, uring bool) Relay {
	r := Relay{
		Name: tunedNames[1], Program: program, certificate: true,
		Config: func(addr string) string { return strings.Replace(NewerConfig(addr), generated, "", 1) },
		// Its worker stays where taskset puts it.
		args: []string{"--runtime-workers", "1", "--runtime-pin=false"},
	}
	if uring {
		r.Name, r.args = tunedNames[2], append(r.args, "--runtime-io-uring")
	} else {
		r.args = append(r.args, "--quic-mtu-discovery=true")
	}
	return r
}

// generated is the line of NewerConfig that workers do not accept.
const generated = "tls.generate = [\"localhost\"]\n"

// Probe starts the relay once, and says why it does not run, or nil.
func (r Relay) Probe(ctx context.Context) error {
	c := comparison{cfg: CompareConfig{Relays: []Relay{r}}}
	return c.withRelays(ctx, func([]*running) error { return nil })
}

// writeCertificate makes a certificate in dir, and returns its files.
func writeCertificate(dir, name string) (certFile, keyFile string, err error) {
	cert, key, err := certs.SelfSigned([]string{"localhost"}, time.Now())
	if err != nil {
		return "", "", err
	}
	base := filepath.Join(dir, name)
	if err := os.WriteFile(base+".crt", cert, 0o600); err != nil {
		return "", "", err
	}
	return base + ".crt", base + ".key", os.WriteFile(base+".key", key, 0o600)
}
