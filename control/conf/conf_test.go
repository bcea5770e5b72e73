package conf

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// environment serves variables, written without their prefix.
func environment(pairs ...string) func(string) (string, bool) {
	vars := make(map[string]string)
	for _, p := range pairs {
		name, value, _ := strings.Cut(p, "=")
		vars[Prefix+name] = value
	}
	return func(name string) (string, bool) {
		v, ok := vars[name]
		return v, ok
	}
}

func TestLoadFromEnvironment(t *testing.T) {
	c, _, err := Load(nil, environment("RELAYS=https://a.example/,https://b.example", "TRUSTED_PROXIES=10.0.0.0/8,::1", "OPERATOR_ALERT_FORMAT=slack"), os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Relays) != 2 || len(c.TrustedProxies) != 2 || c.AlertFormat != "slack" || c.Store != "moqmesh-control.db" {
		t.Errorf("loaded %+v", c)
	}
}

func TestLoadReportsEverythingAtOnce(t *testing.T) {
	_, _, err := Load(nil, environment(
		"OPERATOR_ALERT_URL=https://hooks.example/hidden", "RELAYS=http://u:hidden@a.example?jwt=hidden", "RELAY_CERT_SHA256=abc", "TRUSTED_PROXIES=ten",
		"TOKEN_TTL=1s", "KEY_ROTATION=never", "TLS_CERT=a.pem", "OPERATOR_ALERT_FORMAT=pager",
	), os.ReadFile)
	if err == nil {
		t.Fatal("taken")
	}
	text := err.Error()
	for _, want := range []string{"MOQMESH_API_OPERATOR_ALERT_URL: ", "operator_alert_url_file", "MOQMESH_API_RELAYS: ", "MOQMESH_API_RELAY_CERT_SHA256: ",
		"MOQMESH_API_TRUSTED_PROXIES: ", "MOQMESH_API_TOKEN_TTL: ", "MOQMESH_API_KEY_ROTATION: ", "1 certificates and 0 keys", "MOQMESH_API_OPERATOR_ALERT_FORMAT: "} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if strings.Contains(text, "hidden") {
		t.Errorf("a secret is shown:\n%s", text)
	}
}

func TestLoadNeedsRelays(t *testing.T) {
	for _, tc := range []struct {
		env  []string
		want string
	}{
		{nil, "neither fleet_file nor relays"},
		{[]string{"FLEET_FILE=f", "RELAYS=https://a.example", "METER_KEY_FILE=k"}, "beside fleet_file"},
		{[]string{"FLEET_FILE=f"}, "meter_key_file: is needed"},
	} {
		if _, _, err := Load(nil, environment(tc.env...), os.ReadFile); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("Load(%v) = %v, want %s", tc.env, err, tc.want)
		}
	}
}

func TestHelpNamesEveryVariable(t *testing.T) {
	_, _, err := Load([]string{"--help"}, environment(), os.ReadFile)
	var stop *config.Stop
	if !errors.As(err, &stop) {
		t.Fatal(err)
	}
	for _, k := range Keys() {
		if !strings.Contains(stop.Output, k.Env) {
			t.Errorf("the help lacks %s", k.Env)
		}
	}
}

// TestConfigs loads the files of configs/fleet.
func TestConfigs(t *testing.T) {
	const dir = "../../configs/fleet/"
	c, _, err := Load([]string{dir + "control.toml"}, environment(), os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(dir + filepath.Base(c.FleetFile))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fleet.Parse(b); err != nil {
		t.Error(err)
	}
	if _, _, err := conf.Load([]string{dir + "relay.toml"}, environment(), os.ReadFile); err != nil {
		t.Error(err)
	}
}

// TestControlDocument holds the table of settings to the code.
func TestControlDocument(t *testing.T) {
	var table strings.Builder
	table.WriteString("| variable | meaning | form | default |\n|---|---|---|---|\n")
	for _, k := range Keys() {
		if k.Help == "" || strings.HasSuffix(k.Help, ".") {
			t.Errorf("%s: help %q, want a clause without a full stop", k.Name, k.Help)
		}
		value := ""
		if k.Default != "" {
			value = "`" + k.Default + "`"
		}
		fmt.Fprintf(&table, "| `%s` | %s | %s | %s |\n", k.Env, k.Help, k.Form, value)
	}
	golden.Table(t, "../../docs/reference/control.md", "keys", table.String())
}

func TestStore(t *testing.T) {
	t.Chdir(t.TempDir())
	for written, want := range map[string]string{
		"x.db": "x.db", "/var/lib/x.db": "/var/lib/x.db", `C:\x.db`: `C:\x.db`, "a=b.db": "a=b.db", "moqmesh-control.db": "moqmesh-control.db", " x.db\n": "x.db", "": "",
		"postgres://u:p@h/db": "postgres://u:p@h/db", "PostgreSQL://h/db": "postgresql://h/db", " postgres://h/db ": "postgres://h/db",
		"sqlite:x.db": "x.db", "sqlite3:/a/x.db": "/a/x.db", "sqlite://x.db": "x.db", "sqlite:////a/x.db": "/a/x.db",
		"file:x.db": "x.db", "file:/a/x.db": "/a/x.db", "file:///a/x%20y.db": "/a/x y.db",
		"host=127.0.0.1 dbname=x":               "postgres:///?dbname=x&host=127.0.0.1",
		`user = a  password='s3 cr\'et' port=5`: "postgres:///?password=s3+cr%27et&port=5&user=a",
	} {
		if at, warning, err := Store(written); at != want || warning != "" || err != nil {
			t.Errorf("Store(%q) = %q, %q, %v, want %q", written, at, warning, err, want)
		}
	}
	for _, written := range []string{
		"mysql://h/db", "jdbc:postgresql://h/db?password=s3cret", "postgresql+asyncpg://u:s3cret@h/db", "Server=h;User Id=u;Password=s3cret", ":memory:", "sqlite::memory:",
		"sqlite:///x.db", "sqlite:", "file://host/x.db", "file:x.db?mode=ro", "host=a password='s3cret",
	} {
		if at, _, err := Store(written); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("Store(%q) = %q, %v, want an error without the secret", written, at, err)
		}
		if strings.Contains(written, "/") {
			continue
		}
		if err := os.WriteFile(written, nil, 0o600); err != nil { // somebody's data is in it
			t.Fatal(err)
		}
		if at, warning, err := Store(written); at != written || warning == "" || err != nil {
			t.Errorf("Store(%q) where there is such a file = %q, %q, %v", written, at, warning, err)
		}
	}
}

// The Helm chart refuses settings that are not in its list.
func TestChartListsEveryKey(t *testing.T) {
	golden.ChartList(t, Keys(), "../../deploy/helm/moqmesh/settings/control.txt")
}
