package usageupload

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/moqmesh/moqmesh/internal/usage/logposition"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

type position = logposition.Position

// batch is the result of a read, and the position behind it.
type batch struct {
	records []sessionlog.Record
	skipped int  // invalid or incomplete lines
	missed  bool // a file is gone that may not have been read to its end
	// The records lie between from and to, in one file.
	from, to position
}

// Limits of a batch; its JSON is below 1 MiB.
const (
	MaxRecords = 1000
	maxRead    = 512 << 10 // bytes
)

// maxFiles limits the rotated files that are searched.
const maxFiles = 1000

// tail reads a session log and its rotated files, oldest record first.
type tail struct {
	name string
	last *os.File // the file read last; kept open, because it may be renamed or deleted before its end is read
	// successor is the identity of the file that follows the one with the identity successorOf. Files are deleted oldest first, so
	// none has been lost for as long as it is there.
	successor, successorOf string
}

func (t *tail) close() {
	closeAll(t.last)
	t.last = nil
}

// read returns up to limit records behind from. If the file read last is gone, it starts with the oldest file: records
// may be repeated, which their ids show, but none are skipped.
func (t *tail) read(from position, limit int) (b batch, err error) {
	n, f, err := t.find(from.File)
	if err != nil || f == nil {
		return batch{from: from, to: from}, err
	}
	defer func() {
		if t.last != f {
			t.close()
			t.last = f
		}
	}()
	b.to = from
	if id := logposition.Identity(f); id != from.File {
		b.to, b.missed = position{File: id}, from.File != ""
	} else if info, err := f.Stat(); err == nil && info.Size() < from.Offset { // the file was truncated
		b.to.Offset = 0
	}
	for {
		t.noteSuccessor(n, b.to.File)
		b.from = b.to
		end, err := b.take(f, limit)
		switch {
		case err != nil || len(b.records) > 0:
			return b, err
		case !end:
			continue
		case n == 0:
			return b, nil
		}
		next, newer := t.after(n, f)
		if newer == nil {
			return b, nil
		}
		if info, err := f.Stat(); err == nil && info.Size() > b.to.Offset { // an incomplete last line that will never be completed
			b.skipped++
		}
		if f != t.last {
			f.Close()
		}
		id := logposition.Identity(newer)
		b.missed = b.missed || n == unnamed && t.successorOf == b.to.File && t.successor != id
		n, f, b.to = next, newer, position{File: id}
	}
}

// noteSuccessor remembers which file follows the one with number n and an identity, once there is such a file.
func (t *tail) noteSuccessor(n int, id string) {
	var newer *os.File
	if n > 0 {
		newer, _ = os.Open(sessionlog.Rotated(t.name, n-1)) // after a rename, the next read finds it
	} else if n == unnamed && t.successorOf != id {
		_, newer, _ = t.look("") // likewise
	}
	if newer == nil {
		return
	}
	defer closeAll(newer)
	if next := logposition.Identity(newer); next != "" && next != id {
		t.successor, t.successorOf = next, id
	}
}

// unnamed stands for a file that is not among the rotated files any more.
const unnamed = -1

// find opens the file with the given identity, or else the oldest, and returns its number. f is nil if no file contains
// a line.
func (t *tail) find(id string) (n int, f *os.File, err error) {
	for range looks {
		closeAll(f)
		if n, f, err = t.look(id); err != nil || f != nil && logposition.Identity(f) == id {
			return n, f, err
		}
	}
	if t.last != nil && logposition.Identity(t.last) == id {
		closeAll(f)
		return unnamed, t.last, nil
	}
	return n, f, err
}

// During rotation the files are renamed one by one. This leaves gaps in the numbers, and a file may be renamed past us.
// It counts as gone if several searches, each across several gaps, do not find it.
const (
	looks = 3
	holes = 3
)

func (t *tail) look(id string) (n int, f *os.File, err error) {
	for i, missing := 0, 0; i < maxFiles && missing < holes; i++ {
		next, err := os.Open(sessionlog.Rotated(t.name, i))
		if errors.Is(err, fs.ErrNotExist) {
			missing++
			continue
		}
		if err != nil {
			closeAll(f)
			return 0, nil, err
		}
		missing = 0
		found := logposition.Identity(next)
		if found == "" { // no complete line yet
			next.Close()
			continue
		}
		closeAll(f)
		if n, f = i, next; found == id {
			break
		}
	}
	return n, f, nil
}

func closeAll(f *os.File) {
	if f != nil {
		f.Close()
	}
}

// after opens the successor of f, the file with number n, if it contains a line: then f is complete. The successor of
// an unnamed file is the oldest one.
func (t *tail) after(n int, f *os.File) (next int, newer *os.File) {
	if n == unnamed {
		next, newer, _ = t.look("")
		if newer != nil && logposition.Identity(newer) == logposition.Identity(f) { // the file has a name again
			newer.Close()
			return 0, nil
		}
		return next, newer
	}
	newer, err := os.Open(sessionlog.Rotated(t.name, n-1))
	if err != nil {
		return 0, nil
	}
	there, err1 := os.Stat(sessionlog.Rotated(t.name, n))
	ours, err2 := f.Stat()
	if errors.Join(err1, err2) != nil || !os.SameFile(there, ours) || logposition.Identity(newer) == "" { // renamed meanwhile: retry later
		newer.Close()
		return 0, nil
	}
	return n - 1, newer
}

// take reads complete lines of f from b.to, up to maxRead bytes. end means that no complete line follows.
func (b *batch) take(f *os.File, limit int) (end bool, err error) {
	data := make([]byte, maxRead)
	n, err := f.ReadAt(data, b.to.Offset)
	if err != nil && err != io.EOF {
		return false, err
	}
	data = data[:n]
	for len(b.records) < limit {
		line, after, whole := bytes.Cut(data, []byte("\n"))
		if !whole && len(data) == maxRead { // too long for a record
			b.skipped++
			b.to.Offset += maxRead
			return false, nil
		}
		if !whole {
			return n < maxRead, nil
		}
		b.to.Offset += int64(len(line)) + 1
		data = after
		var r sessionlog.Record
		if json.Unmarshal(line, &r) != nil || r.ID == "" {
			b.skipped++
			continue
		}
		r.Address = "" // addresses do not leave the host
		b.records = append(b.records, r)
	}
	return false, nil
}
