package backup

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// archiveFormatFile and [state.ArchiveIDFile] make a folder an archive; see docs/reference/archive-format.md. With only these, a
// restored archive is the same one to the API, which then learns that its recordings are gone.
const archiveFormatFile = "archive.format"

// withdrawalsFile is left out: a restored store would take it for proof that nothing was withdrawn after the backup.
const withdrawalsFile = "archive.withdrawals"

func (c *creation) addRecordings(ctx context.Context) error {
	if c.Store == "" {
		return nil
	}
	dir := c.settings.archiveFolder()
	switch inBucket := c.settings.text("archive.s3.url") != ""; {
	case inBucket && c.Recordings:
		c.note("Left out: the recordings that are in the bucket.")
	case inBucket:
		c.note("Left out: the recordings, also those that have yet to be uploaded to the bucket.")
		return nil // a new folder inherits the bucket's identity, and does not start without the bucket's recordings
	case !c.Recordings:
		c.note("Left out: the recordings in %s.", dir)
	}
	if c.Recordings {
		if err := c.checkArchiveFolder(dir); err != nil {
			return err
		}
		return c.addArchiveFolder(ctx, recordingsDir, dir)
	}
	if err := c.out.addFile(recordingsDir+"/"+archiveFormatFile, filepath.Join(dir, archiveFormatFile)); err != nil {
		return err
	}
	return c.out.addFile(recordingsDir+"/"+state.ArchiveIDFile, filepath.Join(dir, state.ArchiveIDFile))
}

// checkArchiveFolder refuses a folder that lacks the recordings that it should have, as when its disk is not mounted.
func (c *creation) checkArchiveFolder(dir string) error {
	last := c.options.Folder.LastArchiveFolder()
	_, err := os.Stat(dir)
	switch {
	case last == "" && c.settings.text(archiveKey) == "": // the archive may never have run
		return nil
	case err == nil && last == dir && state.ArchiveID(dir) == "" && c.settings.text("archive.s3.url") == "":
		err = fmt.Errorf("%s no longer has the archive", dir)
	case err == nil:
		return nil
	}
	return fmt.Errorf("%w: mount the disk of the recordings, or leave them out with --recordings=false", err)
}

// addArchiveFolder copies a folder of a running archive. The archive writes chunks before the indexes and manifests that list them,
// so those are copied first, and the folder is listed again afterwards. The copy then has all that they list. What it has
// beyond that, the archive finds as it does after a crash.
func (c *creation) addArchiveFolder(ctx context.Context, name, dir string) error {
	for _, manifests := range []bool{true, false} {
		entries, err := list(ctx, dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			entry, file := name+"/"+e.Name(), filepath.Join(dir, e.Name())
			switch {
			case isManifest(e) != manifests || e.Name() == lostAndFound || e.Name() == withdrawalsFile || strings.HasSuffix(e.Name(), ".tmp"):
			case e.IsDir() && !strings.Contains(e.Name(), "."): // the others are caches
				err = c.addArchiveFolder(ctx, entry, file)
			case e.Type().IsRegular():
				err = c.out.addFile(entry, file)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// isManifest reports whether a file of an archive describes others. Only the names of such files have a dot.
func isManifest(e fs.DirEntry) bool { return !e.IsDir() && strings.Contains(e.Name(), ".") }
