package source

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/fsnotify/fsnotify"
)

// watch receives notifications for all directories that affect a set of files. They may be unavailable (no inotify
// instances left, unsupported file system); then it is silent, and the next arm tries again.
type watch struct {
	files []string
	open  func() (*fsnotify.Watcher, error)
	w     *fsnotify.Watcher // nil = not open
}

func newWatch(files []string) *watch {
	return &watch{files: files, open: fsnotify.NewWatcher}
}

// arm updates the watched directories.
func (w *watch) arm() error {
	if len(w.files) == 0 {
		return nil
	}
	if w.w == nil {
		opened, err := w.open()
		if err != nil {
			return fmt.Errorf("open file watcher: %w", err)
		}
		w.w = opened
	}
	return w.align(w.dirs())
}

func (w *watch) dirs() (dirs []string) {
	for _, file := range w.files {
		dirs = append(dirs, watchDirs(file)...)
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// align adds directories before it removes others, so that nothing is missed, and continues after errors.
func (w *watch) align(want []string) (err error) {
	have := w.w.WatchList()
	for _, dir := range want {
		if slices.Contains(have, dir) {
			continue
		}
		if addErr := w.w.Add(dir); addErr != nil {
			err = fmt.Errorf("watch %s: %w", dir, addErr)
		}
	}
	for _, dir := range have {
		if !slices.Contains(want, dir) {
			_ = w.w.Remove(dir) // it may be gone already
		}
	}
	return err
}

// events returns nil, which is never ready, while the watcher is closed.
func (w *watch) events() <-chan fsnotify.Event {
	if w.w == nil {
		return nil
	}
	return w.w.Events
}

func (w *watch) errors() <-chan error {
	if w.w == nil {
		return nil
	}
	return w.w.Errors
}

// close closes the watcher; arm may open it again.
func (w *watch) close() {
	if w.w != nil {
		_ = w.w.Close()
		w.w = nil
	}
}

const (
	debounceQuiet   = 100 * time.Millisecond // pause that ends a burst of events
	debounceCeiling = time.Second            // maximum delay if a burst does not end
)

// debounce combines bursts of events. The zero value is ready.
type debounce struct {
	first, last time.Time
}

// add records an event and returns when to act.
func (d *debounce) add(now time.Time) (due time.Time) {
	if d.first.IsZero() {
		d.first = now
	}
	d.last = now
	due = d.last.Add(debounceQuiet)
	if ceiling := d.first.Add(debounceCeiling); due.After(ceiling) {
		return ceiling
	}
	return due
}

// clear starts a new burst.
func (d *debounce) clear() { *d = debounce{} }

// maxLinks is the maximum number of symbolic links followed for a file, as in Linux.
const maxLinks = 40

// watchDirs returns the directories in which a change can alter what the absolute path leads to: the parent of each
// symbolic link on the way, and of the file at the end. A mounted ConfigMap is the usual case:
//
//	peers.json -> ..data/peers.json     ..data -> ..2026_11_30/
//
// where the swap of ..data gives no event that bears the file's name. Where the way is broken, the last directory that
// exists is the one to watch.
func watchDirs(path string) []string {
	var dirs []string
	at, rest := string(filepath.Separator), split(path)
	for links := 0; len(rest) > 0; {
		next := filepath.Join(at, rest[0])
		info, err := os.Lstat(next)
		if err != nil || len(rest) == 1 && info.Mode()&os.ModeSymlink == 0 {
			dirs = append(dirs, at)
			break
		}
		if info.Mode()&os.ModeSymlink == 0 {
			at, rest = next, rest[1:]
			continue
		}
		dirs = append(dirs, at)
		target, err := os.Readlink(next)
		if links++; err != nil || links > maxLinks {
			break
		}
		if filepath.IsAbs(target) {
			at = string(filepath.Separator)
		}
		rest = append(split(target), rest[1:]...)
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// split returns the components of path without empty ones.
func split(path string) []string {
	return slices.DeleteFunc(strings.Split(path, string(filepath.Separator)), func(s string) bool { return s == "" })
}
