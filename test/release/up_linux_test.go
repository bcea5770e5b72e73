//go:build e2e

package release

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// upSite is machines below example.com that have the package and a systemd each. The one called desk is the user's own, and runs an
// ACME authority that all of them trust.
type upSite struct {
	t        *testing.T
	machines map[string]*testnet.Machine
	env      string
}

const siteFunctions = `
await() { local end=$((SECONDS + 90)); until eval "$1" &>await.log; do ((SECONDS < end)) || { echo "never: $1"; cat await.log; exit 1; }; sleep 0.2; done; }
never() { if eval "$1"; then echo "succeeded: $1"; exit 1; fi; }
start() { "$@" </dev/null &>up.log & echo $! >up.pid; }
stop() { kill "$(<up.pid)"; await '! kill -0 $(<up.pid)'; }
printed() { sed -n "s/^  $1  *//p" printed; }
api() { curl -fsS -H "Authorization: Bearer $(printed 'Account key')" "$(printed API)$1" "${@:2}"; }
watch_at() {
	api tokens/viewer -d "{\"stream\":$(api streams | jq '.streams[0].id')}" >seat &&
	moqmesh subscribe "$(jq -r '.relays[].url' seat | grep "$1" | sed "s/^https/${2:-moqt}/")" --jwt "$(jq -r .token seat)" --name live --track video --count 5 --timeout 3s >/dev/null
}
`

func newUpSite(t *testing.T, names ...string) *upSite {
	testproc.Need(t, "curl", "jq", "dpkg", "ffmpeg")
	deb := released(t, "moqmesh_*_"+runtime.GOARCH+".deb")
	s := &upSite{t: t, machines: map[string]*testnet.Machine{}}
	addrs, hosts := map[string]netip.Addr{}, "127.0.0.1 localhost\n"
	for i, name := range append(names, "desk") {
		h := testnet.NewHost(t, name, fmt.Sprintf("10.8.0.%d", i+1))
		for _, other := range s.machines {
			testnet.Join(t, h, other.Host, 0)
		}
		s.machines[name], addrs[name+".example.com"] = h.Boot(t), netip.MustParseAddr(h.Addr)
		hosts += h.Addr + " " + name + ".example.com\n"
		t.Cleanup(func() {
			if t.Failed() {
				logs, _ := s.machines[name].Shell("journalctl --lines 20 --output cat; tail -n 20 *.log")
				t.Logf("%s:\n%s", name, logs)
			}
		})
	}
	authority := testacme.NewOn(t, s.machines["desk"].Host, "desk.example.com", addrs)
	authority.Start(t, 80, 443)
	s.env = "MOQMESH_UP_ACME_DIRECTORY=" + authority.Directory
	for name := range s.machines {
		s.write(name, "/etc/hosts", hosts)
		s.write(name, "/etc/ssl/certs/ca-certificates.crt", golden.Read(t, authority.Root)+string(authority.IssuerPEM(t)))
		s.write(name, "/etc/systemd/system.conf", "[Manager]\nDefaultEnvironment="+s.env+"\n")
		s.write(name, "/root/moqmesh.deb", golden.Read(t, deb))
		s.run(name, "mkdir -p /var/lib/dpkg; dpkg --force-depends --install moqmesh.deb")
	}
	return s
}

func (s *upSite) write(machine, file, content string) {
	if err := os.WriteFile(s.machines[machine].Path(file), []byte(content), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

func (s *upSite) run(machine, script string) string {
	s.t.Helper()
	out, err := s.machines[machine].Shell("export " + s.env + siteFunctions + script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s\n\n%s", machine, err, script, out)
	}
	return strings.TrimSpace(out)
}

// timed judges the time of a step in the long form, which has the machine to itself.
func (s *upSite) timed(what string, limit time.Duration, step func()) {
	began := time.Now()
	step()
	took := time.Since(began).Round(100 * time.Millisecond)
	if s.t.Logf("%s: %v", what, took); testtool.Long && took > limit {
		s.t.Errorf("%s: want at most %v", what, limit)
	}
}

func (s *upSite) stream() {
	encoder := testmedia.Encoder(s.t, "600", "-f", "flv", s.run("desk", `echo "$(printed Server)/$(printed 'Stream key')" | sed s/live.example.com/10.8.0.1/`))
	s.machines["desk"].Place(encoder)
	testproc.Start(s.t, "ffmpeg", encoder)
}

// TestUpFromThePackage follows docs/start/server.md and docs/tasks/joining.md, using only what the commands print.
func TestUpFromThePackage(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	edges := []string{"edge1"}
	if testtool.Long {
		edges = append(edges, "edge2")
	}
	s := newUpSite(t, append([]string{"live"}, edges...)...)
	s.timed("ready", 10*time.Second, func() { s.run("live", `start moqmesh up live.example.com; await 'grep "is ready" up.log'`) })
	s.write("desk", "/root/printed", s.run("live", "moqmesh up --show"))
	s.run("live", `stop; systemctl enable --now moqmesh-up; await 'journalctl | grep "is ready"'; never 'cat up.log <(journalctl) | grep -E "(sk|ok|ak)_[a-z2-7]{16}|eyJhbG"'`)
	s.stream()
	s.run("desk", `await 'watch_at live'; await 'watch_at live wss'
		await 'curl -f "$(printed HLS)"'
		await 'api recordings | jq -e ".recordings[0]"'
		clip=$(api "recordings/$(api recordings | jq -r '.recordings[0].id')/clip" -d {} | jq -r .url)
		await 'curl -fLo clip.mp4 "$clip"'; ffprobe -v error clip.mp4
		curl -fsSu ":$(printed Password)" -o page "$(printed Page)"
		await 'api "usage?from=2020-01-01T00:00:00Z" | jq -e ".usage[] | select(.kind == \"viewer\") | .sent_bytes > 0"'`)
	s.run("live", `await 'moqmesh fleet --json | jq -e ".services[] | select(.kind == \"transcode\") | .status == \"up\""'`) // ffmpeg works in the unit
	s.changesUnderTheUnit()

	for _, edge := range edges {
		join := s.run("live", "moqmesh fleet invite --region west --name "+edge+".example.com 2>/dev/null")
		s.timed(edge+" serves viewers", 15*time.Second, func() {
			s.run(edge, "start "+join)
			s.run("desk", "await 'watch_at "+edge+"'")
		})
		s.run(edge, "stop; systemctl enable --now moqmesh-up")
		s.run("desk", "await 'watch_at "+edge+" wss'")
	}
	// The first is off when it is removed, and starts again with its keys and its cached peers.
	s.run("edge1", "systemctl stop moqmesh-up; cp /var/lib/moqmesh-up/run/cluster.jwt .")
	s.run("live", "moqmesh fleet remove edge1.example.com")
	s.run("edge1", `systemctl start moqmesh-up; await 'systemctl is-failed moqmesh-up && journalctl | grep "was removed"'
		await 'moqmesh subscribe moqt://live.example.com/ --jwt $(<cluster.jwt) --name x --timeout 2s; [ $? = 3 ]'`)
	if testtool.Long {
		s.timed("edge2 takes over", 45*time.Second, func() { s.run("desk", "await 'watch_at edge2'") })
		s.inBrowser()
		s.deadServices()
		s.exported()
	}
}

// changesUnderTheUnit follows docs/tasks/reloading.md and docs/tasks/upgrading.md. The unit keeps its process throughout.
func (s *upSite) changesUnderTheUnit() {
	s.run("live", `cd /var/lib/moqmesh-up; pid=$(systemctl show -P MainPID moqmesh-up)
		install -d -o moqmesh /srv/recordings; install -m 600 /dev/null /etc/moqmesh/hook.url
		printf '[archive]\nfolder = "/srv/recordings"\n[control]\noperator_alert_url_file = "/etc/moqmesh/hook.url"\n' >up.toml
		never 'moqmesh check up.toml >/root/check.log'; cat /root/check.log
		grep 'up.toml:2:1: .*ReadWritePaths=/srv/recordings' /root/check.log; grep 'warning: .*chown moqmesh /etc/moqmesh/hook.url' /root/check.log
		never 'moqmesh up --reload 2>/root/reload.log'; grep ReadWritePaths=/srv/recordings /root/reload.log
		printf '[hls]\nlog.level = "debug"\n' >up.toml; systemctl reload moqmesh-up; grep debug run/hls.toml
		cd; dpkg --force-depends --install moqmesh.deb >dpkg.log 2>&1; cat dpkg.log; grep 'Restarted: front, control' dpkg.log
		never "readlink /proc/$pid/exe /proc/$(</var/lib/moqmesh-up/run/relay.pid)/exe | grep deleted"
		[ "$(systemctl show -P MainPID moqmesh-up)" = "$pid" ]
		fed=$(systemctl show -P WatchdogTimestampMonotonic moqmesh-up); await '[ $(systemctl show -P WatchdogTimestampMonotonic moqmesh-up) != $fed ]'`)
	s.stream()
	s.run("desk", "await 'watch_at live'")
}

func (s *upSite) inBrowser() {
	b := testbrowser.Launch(s.t, func(cmd *exec.Cmd) {
		cmd.Args = append(cmd.Args, "--ignore-certificate-errors", "--host-resolver-rules=MAP live.example.com 10.8.0.1, MAP edge2.example.com 10.8.0.3")
		s.machines["desk"].Place(cmd)
	})
	const player = `document.querySelector("moq-player")`
	p := b.OpenURL(s.t, "watch", s.run("desk", "printed Browser"))
	p.Become(s.t, player+`?.stats?.frames > 10 && `+player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 10`)
	p.Evaluate(s.t, player+`.currentTime = 1`, nil)
	p.Become(s.t, player+`.state !== "live" && !`+player+`.seeking && `+player+`.currentTime > 3`)
	s.run("desk", `ffmpeg -nostdin -v error -xerror -i "$(printed HLS)" -frames:v 20 -f null -`)
	s.run("live", `moqmesh stream change live --public; moqmesh up --show >printed; never 'printed HLS | grep eyJ'; await 'curl -f "$(printed HLS)"'`)
}

func (s *upSite) deadServices() {
	s.timed("alerts for three dead services", 15*time.Second, func() {
		s.run("live", `for part in archive hls ingest; do chmod -x /usr/bin/moqmesh-$part; kill -9 $(</var/lib/moqmesh-up/run/$part.pid); done
			for part in archive hls ingest; do await "journalctl | grep 'type=service.down node=$part'"; done`)
	})
	s.run("live", `chmod +x /usr/bin/moqmesh-*; await 'moqmesh fleet --json | jq -e "[.services[].status] == [\"up\", \"up\", \"up\", \"up\"]"'`)
}

func (s *upSite) exported() {
	s.run("live", `systemctl stop moqmesh-up
		moqmesh up --write /root/files | grep '^  moqmesh-' | while read -r line; do $line </dev/null &>"${line%% *}.log" & done
		await 'curl -f https://live.example.com/health && curl -f https://live.example.com:4444/ready && : </dev/tcp/127.0.0.1/1935'`)
	s.stream()
	s.run("desk", `await 'watch_at live'; await 'watch_at edge2'; await 'curl -f "$(api streams | jq -r ".streams[0].hls")"'`)
}

// A wrong DNS record costs no refused order, and is noticed when it has been corrected.
func TestUpWaitsForDNS(t *testing.T) {
	testtool.LongOnly(t)
	newUpSite(t, "live").run("live", `cp /etc/hosts hosts; grep -v live hosts >/etc/hosts
		start moqmesh up live.example.com; await 'grep "not found in DNS" up.log'
		await 'moqmesh up --show >printed && printed "Stream key" | grep sk_'
		ffmpeg -nostdin -v error -re -f lavfi -i testsrc2 -t 2 -c:v libx264 -pix_fmt yuv420p -f flv "rtmp://127.0.0.1/live/$(printed 'Stream key')"
		echo 10.8.0.2 live.example.com >>/etc/hosts; await 'grep "another server answers" up.log'
		never 'grep Requesting up.log'
		cat hosts >/etc/hosts; await 'grep "is ready" up.log'
		await 'api recordings | jq -e ".recordings[0]"'`)
}
