package sessionlog

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// OpenFile returns the name of the file beside a log that lists the open sessions and the links of the relay, as
// records in JSON lines. The relay replaces it every few seconds.
func OpenFile(log string) string { return log + ".open" }

// Crashed is the reason in the record of a session that was open when its relay died. The record has the figures of the
// last [OpenFile], and is written when the relay starts again.
const Crashed = "relay_crashed"

// WriteOpen replaces the [OpenFile]. It does not wait for the disk: readers skip lines that a power failure has damaged.
func (w *Writer) WriteOpen(records []Record) error {
	var lines []byte
	for _, r := range records {
		lines = append(lines, lineOf(r)...)
	}
	noSync := func(*os.File) error { return nil }
	return fsutil.WriteFile(OpenFile(w.file.name), lines, fsutil.Options{Mode: mode, TempSuffix: ".new", Sync: noSync})
}

// ReadOpen reads the [OpenFile] of a log, and counts the lines that are not records. A missing file has no records.
func ReadOpen(log string) (records []Record, skipped int, err error) {
	err = eachLine(OpenFile(log), func(line []byte) {
		var r Record
		if json.Unmarshal(line, &r) != nil || r.ID == "" {
			skipped++
			return
		}
		records = append(records, r)
	})
	return records, skipped, err
}

// recoverOpen logs the last totals of the links of an earlier run, which may not have been uploaded, and the sessions that it
// left open. It counts the sessions: restored are those to which a backup has given a reason.
func (f *file) recoverOpen() (crashed, restored int, err error) {
	open, _, err := ReadOpen(f.name)
	if err != nil || len(open) == 0 {
		return 0, 0, err
	}
	// Some may have ended, and the log may have been rotated, between the last OpenFile and the crash.
	unlogged := make(map[string]bool, len(open))
	for _, r := range open {
		unlogged[r.ID] = true
	}
	for n := range 2 {
		err := eachLine(Rotated(f.name, n), func(line []byte) {
			if id, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(`{"id":"`)), []byte(`"`)); unlogged[string(id)] && json.Valid(line) {
				delete(unlogged, string(id))
			}
		})
		if err != nil {
			return 0, 0, err
		}
	}
	for _, r := range open {
		if !unlogged[r.ID] {
			continue
		}
		switch {
		case r.Kind == Link:
		case r.Reason != "":
			restored++
		default:
			r.Reason = Crashed
			crashed++
		}
		if err := f.append(lineOf(r)); err != nil {
			return 0, 0, err
		}
	}
	return crashed, restored, nil
}

// eachLine passes the lines of a file to do, which must not keep them. Of a line that is longer than MaxLine it passes
// pieces. A missing file has no lines.
func eachLine(name string, do func(line []byte)) error {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	for lines := bufio.NewReaderSize(f, MaxLine); ; {
		line, err := lines.ReadSlice('\n')
		if len(line) > 0 {
			do(line)
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return fmt.Errorf("read %s: %w", name, err)
		}
	}
}
