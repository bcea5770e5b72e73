//go:build e2e

package release

import (
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// A service of 0.4.0 cannot upgrade itself, so the package's script restarts it. The short form has only that release's
// "moqmesh", which is what the script meets, and the long form all its programs.
func TestPackageRestartsAServiceThatCannotUpgrade(t *testing.T) {
	t.Parallel()
	s, programs := newUpSite(t, "live"), "./cmd/moqmesh"
	if testtool.Long {
		programs = "./cmd/..."
	}
	source, bin := testproc.BuildCommit(t, "a85475f", programs)
	testproc.Run(t, "cp", exec.Command("cp", "-r", bin, s.machines["live"].Path("/root/earlier")))
	s.write("live", "/usr/lib/systemd/system/moqmesh-up.service", golden.Read(t, source+"/deploy/systemd/moqmesh-up.service"))
	// Without a name, since the first start of 0.4.0 with one fails at random.
	s.run("live", `cp earlier/* /usr/bin; systemctl daemon-reload
		systemctl start moqmesh-up; await 'journalctl | grep "is ready"'; moqmesh up --show >printed
		pid=$(systemctl show -P MainPID moqmesh-up); cmp /proc/$pid/exe earlier/moqmesh`)
	s.run("live", `pid=$(systemctl show -P MainPID moqmesh-up)
		dpkg --force-depends --install moqmesh.deb >dpkg.log 2>&1; cat dpkg.log
		grep 'restarting the service instead' dpkg.log; never 'grep "not fully upgraded" dpkg.log'
		now=$(systemctl show -P MainPID moqmesh-up); [ $now != $pid ]; [ /proc/$now/exe -ef /usr/bin/moqmesh ]
		await 'moqmesh up --reload'; await 'curl -f "$(printed API)health"'`)

	encoder := testmedia.Encoder(t, "600", "-f", "flv", s.run("live", `echo "$(printed Server)/$(printed 'Stream key')"`))
	s.machines["live"].Place(encoder)
	testproc.Start(t, "ffmpeg", encoder)
	s.run("live", `await 'curl -f "$(printed HLS)"'`) // the key and the link are those of before
}
