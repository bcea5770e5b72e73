package bench

import (
	"context"
	"path/filepath"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// IETFProtocol is the only version that moq-relay-ietf speaks.
const IETFProtocol = "moq-transport-18"

// IETF is moq-relay-ietf 0.8. Like the other relays, it logs only errors.
func IETF(program string) Relay {
	return Relay{Name: "moq-relay-ietf", Program: program, ietf: true, env: []string{"RUST_LOG=error"}}
}

// ietfArguments make moq-relay-ietf, which reads no configuration file, serve on addr and keep its files in dir.
func (r Relay) ietfArguments(dir, addr string) ([]string, error) {
	cert, key, err := writeCertificate(dir, r.Name)
	return []string{
		"--bind", addr, "--tls-cert", cert, "--tls-key", key, "--coordinator-file", filepath.Join(dir, r.Name+".json"),
	}, err
}

// accepts reports whether a session can be opened. moq-relay-ietf has no /health.
func (r *running) accepts(ctx context.Context) bool {
	c, err := dial(ctx, r.url("moqt"), insecure(), IETFProtocol, moq.NewOrigin(session.RandomID(), moq.NewCache(0)))
	if err != nil {
		return false
	}
	c.Close(session.CodeNoError, "")
	return true
}
