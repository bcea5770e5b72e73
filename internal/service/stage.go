package service

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// StageVariable names the [StageFile] of a [Supervised] program.
//
// A supervisor stops its programs in stages, the last one first, so that each can finish its work with those that it depends on. When
// the supervisor is killed, all programs get their signal at once, and keep that order by themselves: each holds a lock on the
// file of its stage until it exits, and stops only when the files of all later stages are free.
const StageVariable = "MOQMESH_STAGE_FILE"

const stageSuffix = ".stage"

// laterStagesTimeout is how long a program waits for the later stages, one of which may hang. It leaves the program time to stop within
// the minute that the next supervisor waits.
const laterStagesTimeout = 30 * time.Second

// StageFile returns the file that the programs of one stage lock. All stages of a supervisor share the folder.
func StageFile(dir string, stage int) string {
	return filepath.Join(dir, strconv.Itoa(stage)+stageSuffix)
}

// stageOf returns the stage that a file is for, and false if it is no [StageFile].
func stageOf(file string) (int, bool) {
	number, ok := strings.CutSuffix(filepath.Base(file), stageSuffix)
	stage, err := strconv.Atoi(number)
	return stage, ok && err == nil
}

// joinStage makes earlier stages wait for this program until leave is called. A file that cannot be locked, as on a full disk, costs
// only the order of stopping, and so is no error.
func joinStage(file string) (leave func()) {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return func() {}
	}
	_ = fsutil.TryLock(f, fsutil.Shared)
	return func() { _ = f.Close() } // nothing was written
}

// awaitLaterStages returns when no program runs in a later stage than that of file, or after laterStagesTimeout.
func awaitLaterStages(file string) {
	own, ok := stageOf(file)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), laterStagesTimeout)
	defer cancel()
	dir := filepath.Dir(file)
	entries, _ := os.ReadDir(dir) // without the folder there is nobody to wait for
	for _, entry := range entries {
		if stage, ok := stageOf(entry.Name()); !ok || stage <= own {
			continue
		}
		if f, err := os.OpenFile(filepath.Join(dir, entry.Name()), os.O_RDWR, 0); err == nil {
			_ = fsutil.Lock(ctx, f, fsutil.Exclusive) // the program has to stop in any case
			_ = f.Close()                             // nothing was written
		}
	}
}
