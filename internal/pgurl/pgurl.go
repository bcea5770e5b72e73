// Package pgurl reads the URL of a PostgreSQL database, for the API's store and the common table of "moqmesh up".
package pgurl

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Parse returns the settings of connections to a postgres:// URL. These carry signing keys, so a database on another machine
// has to show a certificate for its name, unless the URL or PGSSLMODE has an sslmode.
func Parse(at string) (*pgx.ConnConfig, error) {
	_, query, hasQuery := strings.Cut(at, "?")
	if !strings.Contains("&"+query, "&sslmode=") && os.Getenv("PGSSLMODE") == "" && !OnThisMachine(at) {
		if !hasQuery {
			at += "?"
		} else if query != "" {
			at += "&"
		}
		at += "sslmode=verify-full"
	}
	cfg, err := pgx.ParseConfig(at)
	if err != nil { // which may contain the password
		return nil, errors.New("the PostgreSQL URL has a wrong host, port or option")
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, 5*time.Second)
	cfg.RuntimeParams["client_encoding"] = "UTF8" // pgx needs it, and the default is the database's encoding
	return cfg, nil
}

// OnThisMachine reports whether all hosts of a postgres:// URL are Unix sockets or loopback addresses.
func OnThisMachine(at string) bool {
	cfg, err := pgconn.ParseConfig(at)
	return err == nil && isLocal(cfg.Host) && !slices.ContainsFunc(cfg.Fallbacks, func(f *pgconn.FallbackConfig) bool { return !isLocal(f.Host) })
}

func isLocal(host string) bool {
	addr, _ := netip.ParseAddr(host)
	return strings.HasPrefix(host, "/") || strings.EqualFold(host, "localhost") || addr.IsLoopback()
}

// Explain says what to do if err is the failure to secure a connection.
func Explain(err error) error {
	if failed, ok := errors.AsType[*pgconn.ConnectError](err); ok && strings.Contains(failed.Error(), "tls error") {
		return fmt.Errorf("%w; add sslrootcert=FILE with the database's CA to the URL, or sslmode=prefer on a network that you trust", err)
	}
	return err
}
