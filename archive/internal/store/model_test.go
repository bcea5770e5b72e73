package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
)

// TestRetentionModel lets random events befall an archive, and has a judge look at every chunk after each. Odd seeds have a bucket,
// even ones a small disk. Repeat one with -run 'TestRetentionModel/^7$'.
func TestRetentionModel(t *testing.T) {
	testtool.SlowWithRace(t)
	for seed := range testtool.Rounds[uint64](1, 12, 500) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newWorld(t, seed).play(80) })
		})
	}
}

const modelDisk, modelReserve = 100_000, 30_000

// world is an archive and what happens to it.
type world struct {
	regime
	t      *testing.T
	random *rand.Rand
	judge  judge
	began  time.Time

	store       *Store
	log         *testlog.Log
	dir, backup string
	bucket      *fakeBucket // nil = none
	live        map[string]*Writer
	ahead       map[string]bool // the live run keeps a clock that was ahead at its start
	groups      uint64
	earlier     []regime // before each change that is not undone
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), began: time.Now(), ahead: make(map[string]bool)}
	if seed%2 == 1 {
		w.bucket = new(fakeBucket)
	}
	w.minFree, w.all.age, w.usual = modelReserve, pick(w, 0, 3*day, 30*day), w.bounds()
	w.own = map[string]bounds{"a": {age: year}}
	w.start()
	return w
}

func pick[T any](w *world, from ...T) T { return from[w.random.IntN(len(from))] }

func (w *world) bounds() bounds {
	return bounds{pick(w, 0, 0, time.Minute, 10*time.Hour, 3*day, 30*day), pick[int64](w, 0, 0, 0, 500, 10_000, 40_000)}
}

func (w *world) play(steps int) {
	events := []func(){w.record, w.record, w.record, w.end, w.wait, w.wait, w.change, w.undo, w.wrongClock, w.restart, w.order}
	if w.bucket != nil {
		events = append(events, w.replaceFolder, w.intrude)
	}
	for range steps {
		pick(w, events...)()
		w.settle()
	}
	w.t.Log("all limits are lifted")
	w.regime = regime{down: w.down}
	w.settle()
}

func (w *world) options() Options {
	opts := Options{
		Log: new(testlog.Log).Logger(), Sync: func(*os.File) error { return nil },
		Clock: func() time.Time { return time.Now().Add(w.clockError) },
		Space: func() (int64, int64, error) { return w.free(), modelDisk, nil },
	}
	if w.bucket != nil {
		opts.Bucket = w.bucket
	}
	return opts
}

func (w *world) free() int64 {
	if w.bucket != nil {
		return modelDisk
	}
	free, files := int64(modelDisk), w.files()
	for _, it := range w.judge.items {
		if files[it.group] {
			free -= int64(len(it.payload))
		}
	}
	return free
}

func (w *world) start() {
	before := time.Now()
	w.store, w.log = open(w.t, w.dir, w.options())
	w.down, w.live = w.down+time.Since(before), make(map[string]*Writer)
	w.pass()
}

// pass runs retention and the uploads, and judges the files that have gone.
func (w *world) pass() {
	limits := func(q bounds) Limits { return Limits{Age: q.age, Bytes: q.bytes} }
	p := Policy{Limits: limits(w.all), Account: limits(w.usual), Accounts: make(map[string]Limits), MinFree: w.minFree, RingBuffer: true, Hold: judgeHold}
	for account, q := range w.own {
		p.Accounts[account] = limits(q)
	}
	w.until = time.Since(w.began) - w.down
	w.judge.observe(w.regime)
	logged := w.log.Count("recording deleted")
	w.store.Retain(w.t.Context(), p)
	stop := uploading(w.t, w.store)
	synctest.Wait()
	stop()

	before, files := w.judge, w.files()
	w.judge.items = slices.DeleteFunc(slices.Clone(before.items), func(it *item) bool { return !files[it.group] })
	for _, it := range before.items {
		if !files[it.group] {
			w.demand(before.mayBeDeleted(it, w.judge.items, w.free(), w.readable), it, "was deleted without a lasting reason")
			w.demand(it.ordered || w.log.Count("recording deleted") > logged, it, "was deleted in silence")
		}
	}
}

// files returns the groups that have a chunk, on the disk or in the bucket.
func (w *world) files() map[uint64]bool {
	names, groups := chunkFiles(w.t, w.dir), make(map[uint64]bool)
	if w.bucket != nil {
		names = append(names, w.bucket.keys()...)
	}
	for _, name := range names {
		if group, err := strconv.ParseUint(fmt.Sprintf("%.19s", path.Base(name)), 10, 64); err == nil {
			groups[group] = true
		}
	}
	return groups
}

// settle lets the grace pass, and judges what is stored.
func (w *world) settle() {
	w.pass()
	time.Sleep(Grace)
	stored := len(w.judge.items)
	if w.pass(); len(w.judge.items) < stored {
		w.pass() // what a full disk has deleted leaves room within the limits
	}
	visible, free := judge{regimes: w.judge.regimes}, w.free()
	for _, it := range w.judge.items {
		w.demand(!w.judge.mustBeDeleted(it), it, "is still stored")
		if w.readable(it) {
			visible.items = append(visible.items, it)
		} else {
			w.demand(w.judge.mayBeHidden(it, free), it, "cannot be read")
		}
	}
	for _, it := range visible.items {
		w.demand(!visible.mustBeHidden(it), it, "is still listed")
	}
}

func (w *world) readable(it *item) bool {
	run := w.store.Run(it.account+"/cam", it.run)
	if run == nil || run.Track("video") == nil || !slices.Contains(listed(w.t, run.Track("video")), it.group) {
		return false
	}
	var got []byte
	for f, err := range run.Track("video").Stored(w.t.Context(), it.group) {
		check(w.t, err)
		got = append(got, f.Payload...)
	}
	w.demand(bytes.Equal(got, it.payload), it, "has other bytes")
	return true
}

func (w *world) demand(holds bool, it *item, otherwise string) {
	if !holds {
		w.t.Fatalf("group %d of %s, %v old, %s\nin force: %+v\nlog:\n%s", it.group, it.account, time.Since(it.recorded), otherwise, w.regime, w.log)
	}
}

func (w *world) record() {
	account := pick(w, "a", "a", "a", "b", "c")
	if w.live[account] == nil {
		w.live[account] = video(w.t, w.store, account+"/cam", fmt.Sprint("run", w.groups))
		w.ahead[account] = w.clockError > 0
	}
	writer := w.live[account]
	for range 1 + w.random.IntN(5) {
		w.groups++
		it := &item{account: account, run: writer.run.ID, group: w.groups, recorded: time.Now(), down: w.down, uptime: time.Since(w.began) - w.down, postdated: w.ahead[account]}
		for range 1000 + w.random.IntN(2000) {
			it.payload = append(it.payload, byte(w.random.Uint32()))
		}
		_, _, err := writer.Resume(w.t.Context(), it.group)
		check(w.t, errors.Join(err, writer.Append(it.group, moq.Frame{Timestamp: it.group, Payload: it.payload}), writer.Finish(it.group, true)))
		time.Sleep(chunkTime)
		check(w.t, writer.Advance())
		w.judge.items = append(w.judge.items, it)
	}
	w.t.Logf("%s records up to group %d", account, w.groups)
}

func (w *world) end() {
	w.t.Log("the live runs end")
	for _, writer := range w.live {
		check(w.t, errors.Join(writer.Close(), writer.run.End()))
	}
	clear(w.live)
}

func (w *world) wait() {
	d := pick(w, time.Hour, 9*time.Hour, 23*time.Hour, 25*time.Hour)
	w.t.Logf("%v pass", d)
	time.Sleep(d)
}

// change sets a limit, or replaces the control store by an empty or an older one.
func (w *world) change() {
	w.earlier, w.own = append(w.earlier, w.regime), maps.Clone(w.own)
	pick(w,
		func() { w.all = w.bounds() },
		func() { w.usual = w.bounds() },
		func() { w.own[pick(w, "a", "b")] = w.bounds() },
		func() { w.minFree = pick[int64](w, modelReserve, 60_000, 90_000) },
		func() { clear(w.own) },
		func() { w.own = pick(w, w.earlier...).own },
	)()
	w.t.Logf("limits: %+v", w.regime)
}

func (w *world) undo() {
	if n := len(w.earlier) - 1; n >= 0 {
		w.t.Log("the last change is undone")
		r := w.earlier[n]
		w.all, w.usual, w.own, w.minFree, w.earlier = r.all, r.usual, r.own, r.minFree, w.earlier[:n]
	}
}

// wrongClock sets the clock, and corrects it within the hold. Either can happen while the archive is down.
func (w *world) wrongClock() {
	for _, w.clockError = range []time.Duration{pick(w, year, 2*day, -2*day, -year), 0} {
		w.t.Logf("the clock is off by %v", w.clockError)
		pick(w, w.pass, w.kill)()
		pick(w, w.record, w.end, func() { time.Sleep(20 * time.Hour) })()
		w.settle()
	}
}

func (w *world) kill() {
	w.t.Log("kill and start")
	check(w.t, w.store.Close())
	w.start()
}

func (w *world) restart() {
	down := pick(w, time.Second, time.Second, 2*day, 40*day)
	w.t.Logf("down for %v", down)
	time.Sleep(down)
	w.down += down
	w.kill()
}

func (w *world) order() {
	if len(w.judge.items) == 0 || w.random.IntN(2) == 0 {
		return
	}
	chosen := pick(w, w.judge.items...)
	w.t.Logf("%s is deleted on purpose", chosen.run)
	w.end()
	run := w.store.Run(chosen.account+"/cam", chosen.run)
	w.demand(run != nil, chosen, "has no run")
	check(w.t, w.store.Delete(w.t.Context(), run, "the model"))
	for _, it := range w.judge.items {
		it.ordered = it.run == chosen.run
	}
	pick(w, w.pass, w.kill)()
}

// replaceFolder makes a backup, or loses the machine and goes on with that backup or with nothing.
func (w *world) replaceFolder() {
	if w.backup == "" {
		w.t.Log("backup")
		w.backup = crashed(w.t, w.dir)
		return
	}
	w.dir = pick(w, w.backup, w.backup, w.t.TempDir())
	w.t.Logf("the machine is lost; from the backup: %v", w.dir == w.backup)
	w.backup = ""
	if w.judge.regimes = nil; len(w.judge.items) > 0 || len(w.store.All()) > 0 {
		w.judge.observe(regime{down: w.down}) // all limits are held
	}
	w.kill()
}

// intrude starts a second archive on the bucket that would keep nothing.
func (w *world) intrude() {
	w.t.Log("a second archive starts")
	defer uploading(w.t, w.store)()
	if second, err := Open(w.t.Context(), w.t.TempDir(), w.options()); err == nil {
		second.Retain(w.t.Context(), Policy{Limits: Limits{Bytes: 1}})
		check(w.t, second.Close())
	}
}
