package geo

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"
	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/control/selection"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// database makes one with a record for each network.
func database(t *testing.T, records map[string]mmdbtype.Map) []byte {
	t.Helper()
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: "Test"})
	if err != nil {
		t.Fatal(err)
	}
	for prefix, record := range records {
		_, network, err := net.ParseCIDR(prefix)
		if err != nil {
			t.Fatal(err)
		}
		if err := tree.Insert(network, record); err != nil {
			t.Fatal(err)
		}
	}
	var b bytes.Buffer
	if _, err := tree.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func city(lat, lon float64) mmdbtype.Map {
	return mmdbtype.Map{"location": mmdbtype.Map{"latitude": mmdbtype.Float64(lat), "longitude": mmdbtype.Float64(lon)}}
}

func write(t *testing.T, file string, data []byte) {
	t.Helper()
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// files writes two databases and returns where.
func files(t *testing.T) Config {
	dir := t.TempDir()
	cfg := Config{City: filepath.Join(dir, "city.mmdb"), ASN: filepath.Join(dir, "asn.mmdb")}
	write(t, cfg.City, database(t, map[string]mmdbtype.Map{"81.2.69.0/24": city(52.5, 13.4), "2a02:8100::/32": city(48.9, 2.4), "9.9.9.0/24": {}}))
	write(t, cfg.ASN, database(t, map[string]mmdbtype.Map{"81.2.0.0/16": {"autonomous_system_number": mmdbtype.Uint32(3320)}}))
	return cfg
}

func TestLocate(t *testing.T) {
	l, err := New(files(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := l.Locate(netip.MustParseAddr("81.2.69.1")); ok {
		t.Error("located before the files were read")
	}
	if err := l.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		addr string
		at   selection.Place
		ok   bool
		asn  uint32
	}{
		{"81.2.69.1", selection.Place{Lat: 52.5, Lon: 13.4}, true, 3320},
		{"::ffff:81.2.69.1", selection.Place{Lat: 52.5, Lon: 13.4}, true, 3320},
		{"2a02:8100::1", selection.Place{Lat: 48.9, Lon: 2.4}, true, 0},
		{"9.9.9.9", selection.Place{}, false, 0},
		{"127.0.0.1", selection.Place{}, false, 0},
	} {
		addr := netip.MustParseAddr(tc.addr)
		if at, ok := l.Locate(addr); at != tc.at || ok != tc.ok || l.ASN(addr) != tc.asn {
			t.Errorf("%s: %v %v AS%d, want %v %v AS%d", addr, at, ok, l.ASN(addr), tc.at, tc.ok, tc.asn)
		}
	}
	if _, ok := l.Locate(netip.Addr{}); ok {
		t.Error("located no address")
	}
}

func TestWithoutDatabases(t *testing.T) {
	l, err := New(Config{})
	if err != nil || l.Load(t.Context()) != nil {
		t.Fatal("a locator without databases is refused")
	}
	if _, ok := l.Locate(netip.MustParseAddr("81.2.69.1")); ok || l.ASN(netip.MustParseAddr("81.2.69.1")) != 0 {
		t.Error("located without a database")
	}
}

func TestLoadNamesEveryFile(t *testing.T) {
	cfg := files(t)
	write(t, cfg.ASN, []byte("something else"))
	l, err := New(Config{City: cfg.City + "x", ASN: cfg.ASN})
	if err != nil {
		t.Fatal(err)
	}
	err = l.Load(t.Context())
	for _, want := range []string{cfg.City + "x", cfg.ASN, "not a MaxMind database"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Load = %v, want it to say %s", err, want)
		}
	}
}

// A database is cut off and overwritten in place while it is used.
func TestOverwrittenInPlace(t *testing.T) {
	cfg := files(t)
	l, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancelCause(t.Context())
	done := errors.New("done")
	var wait sync.WaitGroup
	wait.Go(func() {
		if err := l.Run(ctx); !errors.Is(err, done) {
			t.Errorf("Run = %v", err)
		}
	})
	defer wait.Wait()
	defer stop(done)

	addr := netip.MustParseAddr("81.2.69.1")
	lookUp := func(times int) {
		for range times {
			if _, ok := l.Locate(addr); !ok {
				t.Fatal("the last good database is gone")
			}
		}
	}
	if err := os.Truncate(cfg.City, 100); err != nil {
		t.Fatal(err)
	}
	lookUp(10_000)
	changed := l.city.Changed()
	write(t, cfg.City, database(t, map[string]mmdbtype.Map{"81.2.69.0/24": city(40.7, -74)}))
	select {
	case <-changed:
	case <-time.After(20 * time.Second):
		t.Fatal("the new database was not taken")
	}
	if at, _ := l.Locate(addr); at.Lat != 40.7 {
		t.Errorf("located at %v, want what the new database says", at)
	}
	lookUp(1)
}
