package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/usage/logposition"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

const (
	usageDir     = "usage"
	offsetSuffix = ".offset"
	// maxGap is how many numbers in a row may be missing among rotated logs, which are renamed one by one.
	maxGap = 3
)

// addUsage adds how far each session log was uploaded, then calls addStore, and then adds the logs. What was uploaded in between is
// uploaded again after a restore, and counted once.
func (c *creation) addUsage(ctx context.Context, addStore func(context.Context) error) error {
	entries, err := list(ctx, c.options.Folder.Path(usageDir))
	if err != nil {
		return err
	}
	var logs []string
	for _, e := range entries {
		if part, _, isLog := strings.Cut(e.Name(), ".jsonl"); isLog {
			logs = append(logs, usageDir+"/"+part+".jsonl")
		}
	}
	logs = slices.Compact(logs)
	uploaded := make([]logposition.Position, len(logs))
	for i, log := range logs {
		if uploaded[i], err = c.addOffset(log); err != nil {
			return err
		}
	}
	if err := addStore(ctx); err != nil {
		return err
	}
	for i, log := range logs {
		if err := c.addLog(log, uploaded[i]); err != nil {
			return err
		}
	}
	return nil
}

func (c *creation) addOffset(log string) (uploaded logposition.Position, err error) {
	content, err := os.ReadFile(c.options.Folder.Path(log + offsetSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		return uploaded, nil
	} else if err != nil {
		return uploaded, err
	}
	_ = json.Unmarshal(content, &uploaded) // without a position, all files are included
	return uploaded, c.out.addBytes(stateDir+"/"+log+offsetSuffix, content)
}

// addLog adds the open sessions of a log, and then its files. A session that ends in between is in both, and not in neither.
func (c *creation) addLog(log string, uploaded logposition.Position) error {
	name, file := stateDir+"/"+log, c.options.Folder.Path(filepath.FromSlash(log))
	if err := c.addOpenSessions(name, file); err != nil {
		return err
	}
	files, err := openLog(file, uploaded)
	for n, f := range files {
		if err == nil {
			err = c.out.addOpen(sessionlog.Rotated(name, n), f)
		}
		_ = f.Close() // it was only read
	}
	return err
}

// addOpenSessions adds the sessions that are open now. They get the reason with which they are logged after a restore, where they
// would otherwise pass for those of a crash.
func (c *creation) addOpenSessions(name, log string) error {
	open, _, err := sessionlog.ReadOpen(log)
	if err != nil || len(open) == 0 {
		return err
	}
	var lines bytes.Buffer
	for _, r := range open {
		if r.Kind != sessionlog.Link {
			r.Reason = "open_at_backup"
		}
		if err := json.NewEncoder(&lines).Encode(r); err != nil {
			return err
		}
	}
	return c.out.addBytes(sessionlog.OpenFile(name), lines.Bytes())
}

// openLog opens the files of a log from the newest to the one that is being uploaded. Rotation moves files in the same direction,
// so it can make this meet a file twice, but not miss one.
func openLog(log string, uploaded logposition.Position) (files []*os.File, err error) {
	seen := make(map[string]bool)
	for n, gap := 0, 0; gap < maxGap; n++ {
		f, err := fsutil.OpenRegular(sessionlog.Rotated(log, n))
		if errors.Is(err, fs.ErrNotExist) {
			gap++
			continue
		} else if err != nil {
			return files, err
		}
		gap = 0
		id := logposition.Identity(f)
		if seen[id] {
			_ = f.Close() // it was only read
			continue
		}
		seen[id], files = true, append(files, f)
		if id != "" && id == uploaded.File {
			break
		}
	}
	return files, nil
}
