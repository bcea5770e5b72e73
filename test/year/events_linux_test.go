//go:build e2e

package year

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// event is something that happens to a server. It returns once its cause has been removed, if the server cannot do that itself.
// It tells the ledger what the manual allows it to cost.
type event struct {
	happen   func(*year)
	harmless bool // the show's encoder and viewer must not notice it
	longOnly bool
}

var events = map[string]event{
	"reload":   {happen: reload, harmless: true},
	"backup":   {happen: func(y *year) { y.takeBackup(pick(y.random, true, false)) }, harmless: true},
	"upgrade":  {happen: upgrade},
	"kill":     {happen: killPart},
	"loss":     {happen: loseMachine},
	"price":    {happen: changePrice, harmless: true},
	"format":   {happen: changeFormat},
	"failover": {happen: failOver},

	"renewal": {happen: failRenewal, harmless: true, longOnly: true},
	"hang":    {happen: hangPart, longOnly: true},
	"disk":    {happen: fillDisk, longOnly: true},
	"typo":    {happen: reloadWithTypo, harmless: true, longOnly: true},
	"broken":  {happen: breakProgram, longOnly: true},
	"expiry":  {happen: letCertificateExpire, longOnly: true},
	"power":   {happen: cutPower, longOnly: true},
	"front":   {happen: hangFront, longOnly: true},
	"orphans": {happen: killFront, longOnly: true},
	"restart": {happen: restart, longOnly: true},
}

// Viewers or encoders need the servingParts.
var (
	servingParts = []string{"control", "relay", "ingest", "hls"}
	allParts     = append([]string{"meter", "archive", "transcode"}, servingParts...)
)

// reload changes a setting of a part that the show does not pass through.
func reload(y *year) {
	y.changes++
	setting := fmt.Sprintf(pick(y.random, "archive.retention.age = '%dd'", "control.status_name = 'Name %d'", "hls.session_log.keep = %d", "archive.session_log.keep = %d"), 100+y.changes)
	y.writeSettings(setting)
	y.note("%s: %s", setting, y.run("up", "--reload"))
}

func reloadWithTypo(y *year) {
	began := time.Now()
	y.writeSettings("archive.retention.aeg = '30d'")
	if err := y.command("up", "--reload").Run(); err == nil {
		y.Error("the reload has succeeded")
	}
	y.monitor.awaitAlert(began, condition.SettingsRefused)
	reload(y)
}

// changePrice changes what viewers cost from now on.
func changePrice(y *year) {
	y.price *= pick(y.random, 0.5, 3)
	y.writeSettings("")
	y.note("a gigabyte costs %v: %s", y.price, y.run("up", "--reload"))
}

// changeFormat has the show's encoder send another size of picture, in its connection or in a new one.
func changeFormat(y *year) {
	y.formats++
	next := encodeFormat(y, 160+32*y.formats)
	next.reconnects = pick(y.random, true, false)
	y.note("the picture gets wider; the encoder reconnects: %t", next.reconnects)
	before := y.show.arrivals()
	y.show.source.format.Store(next)
	y.await("the viewer gets the new format", func() error {
		if seen := y.show.arrivals(); next.first.Load() == 0 || seen[len(seen)-1].number < next.first.Load()+groupFrames {
			return testproc.ErrNotYet
		}
		return nil
	})
	y.await("one download has both formats", func() error {
		return y.ledger.checkShow(before[len(before)-1].number, next.first.Load()+groupFrames)
	})
}

// failOver leads the database's address to a standby, and then to a primary again: the old one, beside which the standby stays
// up, or the standby itself. The first time, it moves the store to PostgreSQL.
func failOver(y *year) {
	if y.primary == nil {
		y.primary = testpostgres.Start(y.T)
		y.databaseAddress = y.primary.Balancer()
		y.note("%s", y.run("move", "--postgres", y.databaseAddress.URL(y.primary.Database())))
		y.adoptSettings()
		y.settle()
		y.takeBackup(true) // an earlier one would bring the file back
	}
	old, standby, began := y.primary, y.primary.Standby(), time.Now()
	y.databaseAddress.LeadTo(standby)
	old.Stop()
	y.note("the address leads to a standby")
	y.monitor.awaitOutage(began, surely)
	y.monitor.awaitAlert(began, condition.StoreDown)
	old.Run()
	y.databaseAddress.LeadTo(old)
	y.note("the address leads to the primary")
	y.settle()
	if pick(y.random, true, false) {
		y.note("the standby is promoted")
		old.Stop()
		standby.Promote()
		y.databaseAddress.LeadTo(standby)
		y.primary = standby
	} else {
		standby.Kill()
	}
}

func upgrade(y *year) {
	y.install()
	y.note("%s", y.run("up", "--upgrade"))
}

func restart(y *year) {
	testproc.Terminate(y.T, y.process)
	y.start()
}

func (y *year) awaitReplacement(part string, old int) {
	y.await(part+" is replaced", func() error {
		if now := processes(y.path("run/" + part + ".toml")); len(now) == 0 || slices.Contains(now, old) {
			return testproc.ErrNotYet
		}
		return nil
	})
}

func killPart(y *year) {
	part, began := pick(y.random, allParts...), time.Now()
	y.note("killing %s", part)
	y.awaitReplacement(part, y.signal(part, syscall.SIGKILL))
	y.ledger.crashed(began, part)
}

func hangPart(y *year) {
	part, began := pick(y.random, allParts...), time.Now()
	y.note("stopping %s", part)
	y.awaitReplacement(part, y.signal(part, syscall.SIGSTOP))
	y.ledger.crashed(began, part)
	y.monitor.awaitAlert(began, condition.PartHung)
}

// hangFront stops "moqmesh up" itself, and then does what the unit's watchdog does. With KillMode=mixed, the parts get SIGKILL
// as soon as the main process has exited (systemd.kill(5)).
func hangFront(y *year) {
	began := time.Now()
	y.process.Signal(syscall.SIGSTOP)
	y.monitor.awaitOutage(began, surely)
	cutPower(y)
}

// killFront kills "moqmesh up" outside systemd. Its parts then shut down by themselves, which may cost neither usage nor a frame.
func killFront(y *year) {
	y.process.Kill()
	y.start()
}

// breakProgram makes an outage that the server cannot heal.
func breakProgram(y *year) {
	part, began := pick(y.random, servingParts...), time.Now()
	y.note("breaking %s", part)
	y.write(filepath.Join(y.bin, "moqmesh-"+part), "#!/bin/sh\nexit 1\n", 0o755)
	y.signal(part, syscall.SIGKILL)
	y.monitor.awaitOutage(began, surely)
	y.install(part)
	y.ledger.crashed(began, part)
}

func cutPower(y *year) {
	began := time.Now()
	y.cutPower()
	y.ledger.crashed(began, allParts...)
	y.start()
}

// failRenewal cuts the server off from its authority until it warns, which it has to while its certificate still works.
func failRenewal(y *year) {
	y.authorityDown.Store(true)
	defer y.authorityDown.Store(false)
	y.awaitRenewalWarning()
}

func (y *year) awaitRenewalWarning() {
	y.await("a renewal fails", func() error { return y.monitor.isRaised(condition.CertificateNotRenewed) })
	y.monitor.awaitAlert(time.Now(), condition.CertificateNotRenewed)
	if err := y.askHealth(y.Context()); err != nil {
		y.Errorf("the warning has come too late: %v", err)
	}
}

func letCertificateExpire(y *year) {
	y.authorityDown.Store(true)
	defer y.authorityDown.Store(false)
	y.awaitRenewalWarning()
	y.monitor.awaitOutage(time.Now(), surely)
}

// fillTime is how long another program takes to fill the disk.
const fillTime = 20 * time.Second

// fillDisk is a neighbour that fills the disk at a steady pace, which the server can foresee, and keeps it full until the outage shows.
func fillDisk(y *year) {
	const steps = 100
	began := time.Now()
	file, err := os.Create(y.path("another program's"))
	y.must(err)
	var disk syscall.Statfs_t
	y.must(syscall.Statfs(y.path(""), &disk))
	step := make([]byte, int64(disk.Bavail)*disk.Bsize/steps)
	for n := 0; n < steps*9/10; n++ { // the archive stops when a twentieth is left
		_, err := file.Write(step)
		y.must(err, timing.Sleep(y.Context(), fillTime/steps))
	}
	if !y.monitor.alerts.told(began, condition.DiskFilling) {
		y.Error("a tenth of the disk is left, and there was no warning")
	}
	y.note("the disk is full")
	full := time.Now()
	stop := y.keepDoing(func() { _, _ = file.Write(step) }) // it takes whatever becomes free
	y.monitor.awaitOutage(time.Now(), fillTime)             // the store goes on for as long as its files have room
	y.monitor.awaitAlert(began, condition.DiskFull)
	stop()
	y.must(file.Close(), os.Remove(file.Name()))
	y.note("the disk has room again")
	y.settle()                                          // the archive is writing again
	y.ledger.mayLoseRecording(full.Add(-recordingLoss)) // but nothing that it had recorded before
}

// keepDoing calls do again and again, until stop.
func (y *year) keepDoing(do func()) (stop func()) {
	ctx, cancel := context.WithCancel(y.Context())
	var doing sync.WaitGroup
	doing.Go(func() {
		for range timing.Ticks(ctx, 10*time.Millisecond) {
			do()
		}
	})
	return func() {
		cancel()
		doing.Wait()
	}
}

type backup struct {
	file       string
	began      time.Time
	recordings bool
}

func (y *year) takeBackup(recordings bool) {
	b := backup{filepath.Join(y.TempDir(), "backup.tar.gz"), time.Now(), recordings}
	y.run("backup", b.file, fmt.Sprint("--recordings=", recordings))
	y.note("a backup with --recordings=%t took %v", recordings, time.Since(b.began).Round(time.Millisecond))
	y.backups = append(y.backups, b)
}

// loseMachine restores the last backup on a new disk.
func loseMachine(y *year) {
	last := y.backups[len(y.backups)-1]
	y.cutPower()
	y.ledger.returnTo(last)
	y.monitor.alerts.forgetSince(last.began)
	y.newDisk()
	y.monitor.noteRestore()
	y.run("restore", last.file)
	if now := y.start(func() { testproc.ConfirmRestore(y.t, string(*y.folder.Load())) }); now.OperatorKey != y.first.OperatorKey || now.Ingest != y.first.Ingest {
		y.Error("the restored server prints other keys or addresses")
	}
}
