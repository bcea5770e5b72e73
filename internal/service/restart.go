package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// errRestart is the cause with which [RestartSignal] ends the context of a program.
var errRestart = fmt.Errorf("restarting: %w", context.Canceled)

// Restarting reports whether the context of [Instance.Run] has ended because the program is about to be started again. It should
// then leave quickly, and tell nobody that its work is over.
func Restarting(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errRestart) }

// WarningVariable names the file that the supervisor of a program creates for [RestartIsNear].
const WarningVariable = "MOQMESH_RESTART_WARNING"

// RestartIsNear reports whether this program is going to be restarted as soon as the programs before it have stopped.
func RestartIsNear() bool {
	_, err := os.Stat(os.Getenv(WarningVariable))
	return err == nil
}

// NoteVariable names the file in which a [Supervised] program can leave a note for the process that replaces it.
const NoteVariable = "MOQMESH_RESTART_NOTE"

// noteLife is how long a note is valid. A later start is no restart.
const noteLife = time.Minute

// LeaveNote saves a value as JSON for [TakeNote] in the next process, which may be of another release. Without a supervisor it does nothing.
func LeaveNote(value any) error {
	file := os.Getenv(NoteVariable)
	if file == "" {
		return nil
	}
	doc, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(file, doc, 0o600)
}

// TakeNote reads and deletes what the process before this one has just left. Without such a note it leaves value as it is.
func TakeNote(value any) error {
	file := os.Getenv(NoteVariable)
	info, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	doc, err := os.ReadFile(file)
	if err == nil && time.Since(info.ModTime()) < noteLife {
		err = json.Unmarshal(doc, value)
	}
	return errors.Join(err, os.Remove(file))
}
