//go:build e2e

// Package programs holds all long-lived programs to the same rules, those of docs/reference/programs.md.
package programs

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) { testproc.Main(m) }

// program is a row of the table. In its settings, $NAME is a variable of the site.
type program struct {
	name, variablePrefix string
	what                 string // as "moqmesh check" names it
	settings             string
	expiring             []string // the settings whose credentials expire tomorrow
	urlFlag              string   // that a stray URL is pointed to
	// belowPath uses the program at a URL of a proxy.
	belowPath func(r *running, url string)
}

const (
	serverTLS = "tls.cert = '$CERT'\ntls.key = '$KEY'\n"
	member    = "connect = {urls = ['$RELAY'], token_file = '$TOKEN_FILE', tls.insecure = true}\nauth.public = '**'\n"
)

var programs = []program{{
	name: "relay", variablePrefix: "MOQ_", urlFlag: "--cluster-connect",
	settings: "listen = {bind = '127.0.0.1:0', tls.cert = '$CERT', tls.key = '$KEY'}\nauth.public = '**'\n" +
		"web.https = {listen = '$PUBLIC', cert = '$CERT', key = '$KEY'}\ncluster.token = '$TOKEN_FILE'\n",
	expiring: []string{"listen.tls.cert", "cluster.token"},
	belowPath: func(r *running, url string) {
		socket := strings.Replace(url, "http", "ws", 1)
		testproc.Start(r.T, "publisher", r.command("moqmesh", "publish", socket, "--name", "cam", "--synthetic"))
		r.await(url+"announced", "^cam")
	},
}, {
	name: "control", variablePrefix: "MOQMESH_API_", what: " for a control API", urlFlag: "--relays",
	settings: serverTLS + "listen = '$PUBLIC'\nrelays = ['https://127.0.0.1:1/']\noperator_key_file = '$OPERATOR_KEY'\n",
	expiring: []string{"tls.cert"},
	belowPath: func(r *running, url string) {
		r.tool("account", "list", "--api", url, "--key-file", r.vars["OPERATOR_KEY"])
	},
}, {
	name: "meter", variablePrefix: "MOQMESH_METER_", what: " for an agent", urlFlag: "--api",
	settings:  "api = {url = '$API', key_file = '$METER_KEY'}\nauth.scope_file = 'scope.json'\n",
	belowPath: func(r *running, _ string) { r.read("scope.json") }, // it came from $API, which is below a path
}, {
	name: "ingest", variablePrefix: "MOQMESH_INGEST_", what: " for an ingest", urlFlag: "--connect",
	settings: serverTLS + "whip = '$PUBLIC'\nconnect = {urls = ['$RELAY?jwt=$TOKEN'], tls.insecure = true}\n",
	expiring: []string{"tls.cert", "connect.urls"},
	belowPath: func(r *running, url string) {
		session, err := r.request("POST", url+"whip/cam.hang", opusOffer, http.StatusCreated).Location()
		r.must(err)
		r.request("DELETE", session.String(), "", http.StatusOK)
	},
}, {
	name: "archive", variablePrefix: "MOQMESH_ARCHIVE_", what: " for an archive", urlFlag: "--connect",
	settings:  serverTLS + member + "listen = '$PUBLIC'\nfolder = 'recordings'\n",
	expiring:  []string{"tls.cert", "connect.token_file"},
	belowPath: func(r *running, url string) { r.tool("recordings", url) },
}, {
	name: "hls", variablePrefix: "MOQMESH_HLS_", what: " for an HLS server", urlFlag: "--connect",
	settings: serverTLS + member + "tls.listen = '$PUBLIC'\n",
	expiring: []string{"tls.cert", "connect.token_file"},
	belowPath: func(r *running, url string) {
		film := testtool.Root("internal/demo/film.mp4")
		publish := r.command("moqmesh", "publish", r.vars["RELAY"], "--tls-insecure", "--name", "film.hang", "--media", "--loop", film)
		testproc.Start(r.T, "publisher", publish)
		lines := strings.Fields(r.await(url+"film.hang/index.m3u8", "#EXT-X-STREAM-INF"))
		r.await(url+"film.hang/"+lines[len(lines)-1], "#EXT-X-MAP")
	},
}}

// rules are checked in this order, on one process of each program.
var rules = []struct {
	name  string
	check func(*running)
}{
	{"check knows its file", func(r *running) {
		r.contains(r.tool("check", "--strict", configFile), configFile+" is valid"+r.what+"\n")
		r.write("typo.toml", "no_such_key = 1\n"+r.read(configFile))
		if out := r.exits(1, r.command("moqmesh", "check", "typo.toml")); out != "typo.toml:1:1: no_such_key: unknown key\n" {
			r.Errorf("check says %q, want the typo alone", out)
		}
	}},
	{"check finds an expired token", func(r *running) {
		const expired = "eyJhbGciOiJIUzI1NiJ9.eyJleHAiOjF9.c2ln"
		swap := strings.NewReplacer(r.vars["TOKEN"], expired, r.vars["TOKEN_FILE"], r.write("expired", expired))
		if file := r.write("expired.toml", swap.Replace(r.read(configFile))); strings.Contains(r.settings, "$TOKEN") {
			r.contains(r.exits(1, r.command("moqmesh", "check", "--strict", file)), "the token expired at 19")
		}
	}},
	{"log flags and variables", func(r *running) {
		for _, table := range []string{"log", "logging"} {
			cmd := r.own(configFile, "--print-config", "--"+table+"-level", "debug")
			cmd.Env = append(cmd.Environ(), r.variablePrefix+strings.ToUpper(table)+"_FORMAT=json")
			r.contains(r.exits(0, cmd), `log.level = "debug"`, `log.format = "json"`)
		}
	}},
	{"wrong usage", func(r *running) {
		r.contains(r.exits(2, r.own("--log-lvl=debug")), "did you mean --log-level?")
		out := r.exits(1, r.own("https://127.0.0.1:1/?jwt=hunter2"))
		if r.contains(out, r.urlFlag+" URL"); strings.Contains(out, "hunter2") {
			r.Errorf("the token is shown: %s", out)
		}
	}},
	{"ready", func(r *running) {
		r.await(r.internal+"/health", "ok\n")
		r.await(r.internal+"/ready", "")
		r.await(r.internal+"/metrics", "moqmesh_"+r.name+"_build_info")
	}},
	{"a port that is taken fails the start", func(r *running) {
		r.write("taken.toml", strings.ReplaceAll(r.read(configFile), r.vars["PUBLIC"], testproc.FreeAddr(r.T)))
		cmd := r.own(r.path("taken.toml"))
		cmd.Dir = r.TempDir()
		cmd.Env = append(cmd.Environ(), "NOTIFY_SOCKET="+r.systemd.LocalAddr().String()) // a READY would fail the next stop
		r.contains(r.exits(1, cmd), "internal.listen")
	}},
	{"warns before credentials expire", func(r *running) {
		for _, key := range r.expiring {
			r.awaitLog(`level=WARN msg="a \w+ expires soon.* key=` + key + ` `)
			r.await(r.internal+"/metrics", `moqmesh_credential_expiring{key="`+key+`",kind="\w+"} 1`)
		}
		if strings.Contains(r.read(r.process.LogPath), r.vars["TOKEN"]) {
			r.Error("the token is in the log")
		}
	}},
	{"works below a path of a proxy", func(r *running) { r.belowPath(r, r.proxy("https://"+r.vars["PUBLIC"])) }},
	{"SIGHUP reloads", func(r *running) {
		valid := r.read(configFile)
		reload := func(first string, logs ...string) {
			r.write(configFile, first+valid)
			r.process.Signal(syscall.SIGHUP)
			r.awaitLog(logs...)
		}
		reload("log.level = 'loud'\n", `configuration not reloaded; keeping the running one.*log.level`)
		r.await(r.internal+"/ready", "")
		reload("log = {level = 'warn', format = 'json'}\n", `needs a restart" key=log.format`)
		reload("log.level = 'info'\n", `configuration changed" key=log.level`, `configuration reloaded`)
		before, _, _ := strings.Cut(r.read(r.process.LogPath), `configuration changed"`)
		if strings.Contains(before, "configuration reloaded") {
			r.Error("the level warn was not applied")
		}
	}},
	{"SIGTERM stops", func(r *running) { r.stopsOn(syscall.SIGTERM) }},
	{"SIGINT stops", func(r *running) {
		r.start()
		r.tellsSystemd("READY=1")
		r.stopsOn(syscall.SIGINT)
	}},
	{"a second signal ends a start that hangs", func(r *running) {
		r.must(syscall.Mkfifo(r.path("pipe"), 0o600))
		script := exec.Command("sh", "-c", `trap "" INT; exec "$0" "$1"`, r.own().Path, r.path("pipe")) // as after "&"
		p := testproc.Start(r.T, "hanging", script)
		var pipe *os.File
		testproc.Eventually(r.T, "the program opens its file", func() (err error) {
			pipe, err = os.OpenFile(r.path("pipe"), os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails without a reader
			return err
		})
		defer func() { _ = pipe.Close() }()
		testproc.Eventually(r.T, "the program ends", func() error { // the kernel merges signals that come too close
			p.Signal(syscall.SIGINT)
			if p.Running() {
				return errors.New("it runs")
			}
			return nil
		})
	}},
}

func TestAllProgramsAlike(t *testing.T) {
	vars := startSite(t)
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			started := run(t, p, vars)
			started.tellsSystemd("READY=1")
			for _, rule := range rules {
				t.Run(rule.name, func(t *testing.T) {
					r := *started
					r.T = t
					rule.check(&r)
				})
			}
		})
	}
}

// A program is alive but not ready while the relay or API that it depends on is down.
func TestNotReadyAlone(t *testing.T) {
	vars := credentials(t)
	vars["RELAY"], vars["API"] = "moqt://"+testproc.FreeAddr(t)+"/", "http://"+testproc.FreeAddr(t)+"/"
	for _, p := range programs {
		if p.name == "meter" || p.name == "archive" || p.name == "hls" {
			r := run(t, p, vars)
			r.await(r.internal+"/health", "ok\n")
			r.request("GET", r.internal+"/ready", "", http.StatusServiceUnavailable)
		}
	}
}

// The examples pass "moqmesh check" before the first start, once the operator's own files are there.
func TestCheckKnowsTheExamples(t *testing.T) {
	r := folder{t, t.TempDir()}
	vars := credentials(t)
	for name, what := range map[string]string{
		"relay": "", "control": " for a control API", "meter": " for an agent", "usage": " for an agent",
		"ingest": " for an ingest", "archive": " for an archive", "hls": " for an HLS server",
	} {
		example := r.read(testtool.Root("configs/fleet", name+".toml"))
		for pattern, file := range map[string]string{
			`tls/\S+\.pem`: vars["CERT"], `tls/\S+\.key`: vars["KEY"], `fleet\.json`: testtool.Root("configs/fleet/fleet.json"),
		} {
			example = regexp.MustCompile("/etc/moqmesh/"+pattern).ReplaceAllLiteralString(example, file)
		}
		r.write(configFile, example)
		r.contains(r.tool("check", configFile), configFile+" is valid"+what+"\n")
	}
}
