package programs

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// A file, flag or variable with an earlier name sets what the present name sets, and passes "check --strict".
func TestEarlierNames(t *testing.T) {
	f := folder{t, t.TempDir()}
	vars := credentials(t)
	const relay = "https://127.0.0.1:1/a,b"
	settings := map[string][][3]string{ // the earlier key, the present one, a value
		"control": {
			{"relays", "relays", relay}, {"tls_cert", "tls.cert", vars["CERT"]}, {"tls_key", "tls.key", vars["KEY"]},
			{"tls_roots", "tls.root", vars["CERT"]}, {"shutdown_patience", "drain_timeout", "3s"}, {"internal_listen", "internal.listen", ":1"},
		},
		"meter": {
			{"node", "node", "a"}, {"api", "api.url", relay}, {"key_file", "api.key_file", vars["METER_KEY"]},
			{"admin_url", "admin.url", relay}, {"admin_key_file", "admin.key_file", vars["METER_KEY"]}, {"log", "session_log.file", "l"},
			{"scope_file", "auth.scope_file", "s"}, {"coordinator_file", "cluster.coordinator_file", "c"}, {"logging.level", "log.level", "warn"},
		},
		"ingest": {
			{"rtmp", "rtmp", ":1"}, {"connect", "connect.urls", relay}, {"api", "api.url", relay}, {"tls.root", "connect.tls.root", vars["CERT"]},
		},
		"archive": {
			{"folder", "folder", "f"}, {"connect.urls", "connect.urls", relay}, {"cache", "cache.capacity", "64MiB"},
			{"api.url", "api.url", relay}, {"api.key_file", "api.key_file", vars["METER_KEY"]},
		},
		"hls": {
			{"listen", "listen", ":1"}, {"connect.urls", "connect.urls", relay}, {"auth.public", "auth.public", "**"},
			{"index.target", "hls.target", "4s"}, {"index.part", "hls.part", "300ms"},
		},
	}
	for _, p := range programs[1:] { // the relay has kept its names
		print := func(args ...string) *exec.Cmd { return f.command("moqmesh-"+p.name, append(args, "--print-config")...) }
		byFlags, byVariables, file := print(), print(), ""
		for _, s := range settings[p.name] {
			flag := strings.NewReplacer(".urls", "", ".", "-", "_", "-").Replace(s[0])
			byFlags.Args = append(byFlags.Args, "--"+flag, s[2])
			byVariables.Env = append(byVariables.Env, p.variablePrefix+strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))+"="+s[2])
			file += fmt.Sprintf("%s = %q\n", s[0], s[2])
		}
		f.contains(f.tool("check", "--strict", f.write(configFile, file)), " is valid"+p.what)
		for _, cmd := range []*exec.Cmd{print(configFile), byFlags, byVariables} {
			printed := strings.ReplaceAll(f.exits(0, cmd), "= [", "= ")
			for _, s := range settings[p.name] {
				f.contains(printed, fmt.Sprintf("%s = %q", s[1], s[2]))
			}
		}
	}
}
