package pgurl

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

func TestOtherMachinesAreVerified(t *testing.T) {
	t.Setenv("PGSSLMODE", "")
	for at, want := range map[string]bool{
		"postgres://u:p@db.example/x":                true,
		"postgres://u:p@127.0.0.1,db.example/x":      true,
		"postgres:///x?host=db.example":              true,
		"postgres://u:p@db.example/x?sslmode=prefer": false,
		"postgres://u:p@localhost/x":                 false,
		"postgres://u:p@[::1]:5433/x":                false,
		"postgres:///x?host=/run/postgresql":         false,
	} {
		cfg, err := Parse(at)
		if err != nil {
			t.Fatalf("%s: %v", at, err)
		}
		verified := cfg.TLSConfig != nil && !cfg.TLSConfig.InsecureSkipVerify
		for _, next := range cfg.Fallbacks {
			verified = verified && next.TLSConfig != nil && !next.TLSConfig.InsecureSkipVerify
		}
		if verified != want {
			t.Errorf("%s is verified: %t, want %t", at, verified, want)
		}
	}
	if _, err := Parse("postgres://u:hidden@h:port/x"); err == nil || strings.Contains(err.Error(), "hidden") {
		t.Errorf("a wrong port: %v", err)
	}
}

func TestDatabaseWithoutTLSIsExplained(t *testing.T) {
	cfg, err := Parse("postgres://u:p@db.example/x")
	if err != nil {
		t.Fatal(err)
	}
	cfg.LookupFunc = func(context.Context, string) ([]string, error) { return []string{"192.0.2.1"}, nil }
	cfg.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go func() {
			defer theirs.Close()
			_, _ = io.ReadFull(theirs, make([]byte, 8)) // SSLRequest
			_, _ = io.WriteString(theirs, "N")
		}()
		return ours, nil
	}
	if _, err := pgx.ConnectConfig(t.Context(), cfg); !strings.Contains(fmt.Sprint(Explain(err)), "sslrootcert") {
		t.Errorf("error %v", Explain(err))
	}
}
