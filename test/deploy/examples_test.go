package deploy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// setting returns a value of a file in configs/fleet. Lists are separated by spaces.
func setting(t *testing.T, file, key string) string {
	t.Helper()
	var value any
	if err := toml.Unmarshal([]byte(golden.Read(t, "../configs/fleet/"+file+".toml")), &value); err != nil {
		t.Fatal(err)
	}
	for name := range strings.SplitSeq(key, ".") {
		table, _ := value.(map[string]any)
		value = table[name]
	}
	if value == nil {
		t.Errorf("%s.toml lacks %s", file, key)
	}
	return strings.Trim(fmt.Sprint(value), "[]")
}

// The examples name each other's addresses and files.
func TestExamplesAgree(t *testing.T) {
	inDeploy(t)
	want := func(file, key, value string) {
		t.Helper()
		if got := setting(t, file, key); got != value {
			t.Errorf("%s.toml: %s = %s, want %s", file, key, got, value)
		}
	}
	api := setting(t, "meter", "api.url")
	want("ingest", "api.url", api)
	want("usage", "api.url", api)
	want("hls", "api.url", api)
	want("transcode", "api.url", api)
	want("control", "public_url", api)
	want("archive", "member.urls", setting(t, "hls", "archive.url"))
	want("archive", "api.url", api)
	want("relay", "cluster.connect_api", api+"v1/cluster/connect")
	want("hls", "archive.url", strings.Replace(api, "api.", "archive.", 1))

	file, err := fleet.Parse([]byte(golden.Read(t, "../configs/fleet/fleet.json")))
	if err != nil {
		t.Fatal(err)
	}
	var origins []string
	for _, region := range file.Regions {
		origins = append(origins, region.Origin.URL)
	}
	want("ingest", "connect.urls", origins[0])
	for _, service := range []string{"archive", "hls"} {
		want(service, "connect.urls", strings.Join(origins, " "))
		want(service, "connect.tls.cert", setting(t, "relay", "connect.tls.cert"))
		want(service, "connect.tls.key", setting(t, "relay", "connect.tls.key"))
		agent := strings.ReplaceAll(golden.Read(t, "systemd/moqmesh-meter@.service"), "%i", service)
		for flag, key := range map[string]string{"--session-log-file ": "session_log.file", "--auth-scope-file ": "auth.scope_file"} {
			if !strings.Contains(agent, flag+setting(t, service, key)) {
				t.Errorf("moqmesh-meter@%s does not use the %s of %[1]s.toml", service, key)
			}
		}
	}
}
