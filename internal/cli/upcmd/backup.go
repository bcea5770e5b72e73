package upcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/backup"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Backup is "moqmesh backup".
var Backup = cli.NewCommand("backup", "write this machine's server or relay into a file, while it runs", func() *backupLine { return new(backupLine) })

// Restore is "moqmesh restore".
var Restore = cli.NewCommand("restore", "set up a server or relay from a backup", func() *restoreLine { return new(restoreLine) })

const backupAbout = `Writes the accounts, streams, recordings, usage, keys, certificates and settings of
"moqmesh up" or "moqmesh join" into a new FILE; - = standard output. The service may be
running, and is not disturbed. Whoever has the file has all keys.
`

const restoreAbout = `Fills a new or empty state folder from a FILE of "moqmesh backup"; - = standard input.
The machine and the folder may be other ones than those of the backup. Afterwards, start
the service with "moqmesh up" or the unit moqmesh-up.
`

// parseFile returns the one argument of a command line.
func parseFile(f *cli.FlagSet, args []string) (string, error) {
	rest, err := f.ParseArgs(args, 1)
	if err != nil {
		return "", err
	}
	if len(rest) == 0 {
		return "", f.UsageErrorf("want the name of a file, such as moqmesh.tar.gz")
	}
	return rest[0], nil
}

type backupLine struct {
	options backup.Options
	file    string
}

func (l *backupLine) Parse(args []string) (err error) {
	f := cli.NewFlags("moqmesh backup", "FILE", backupAbout)
	var folders folderFlags
	folders.add(f)
	f.BoolVar(&l.options.Recordings, "recordings", true, "include the recordings; --recordings=false makes a small backup without them")
	l.file, err = parseFile(f, args)
	if err != nil {
		return err
	}
	l.options.Folder, l.options.Bin, err = folders.find()
	return err
}

func (l *backupLine) Run(ctx context.Context, std cli.Streams) error {
	var made backup.Result
	create := func(to io.Writer) error {
		return l.options.Folder.AsOwner(func() (err error) {
			made, err = backup.Create(ctx, l.options, to)
			if errors.Is(err, backup.ErrNoDatabase) { // its key may be mistyped
				return errors.Join(err, up.CheckSettings(ctx, l.options.Folder))
			}
			return err
		})
	}
	var err error
	switch {
	case l.file != "-":
		err = writeNew(l.file, create)
	case cli.IsTerminal(std.Out):
		err = errors.New("standard output is a terminal: redirect it, or name a file")
	default:
		err = create(std.Out)
	}
	if err == nil {
		tell(std.Err, "Backed up "+made.Folder+". The backup has all keys, so keep it secret.")
		tell(std.Err, made.Notes...)
		warnOfSettings(ctx, std.Err, l.options.Folder, "the service will not start with its present settings, which are also those in the backup")
	}
	return err
}

// warnOfSettings prints what would keep a service from starting with the settings of a folder.
func warnOfSettings(ctx context.Context, to io.Writer, folder state.Folder, consequence string) {
	if err := folder.AsOwner(func() error { return up.CheckSettings(ctx, folder) }); err != nil {
		tell(to, "Warning: "+consequence+":")
		tell(to, strings.Split(err.Error(), "\n")...)
	}
}

// writeNew creates a file that only its owner can read, and that has its name only once it is whole.
func writeNew(name string, write func(io.Writer) error) error {
	taken := fmt.Errorf("%s exists, and no backup is overwritten: give another name", name)
	if _, err := os.Lstat(name); err == nil {
		return taken
	}
	f, err := fsutil.Create(name, fsutil.Options{Mode: 0o600, Exclusive: true})
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := write(f); err != nil {
		return err
	}
	if err = f.Commit(); errors.Is(err, fs.ErrExist) {
		return taken
	}
	return err
}

type restoreLine struct {
	options backup.RestoreOptions
	file    string
}

func (l *restoreLine) Parse(args []string) (err error) {
	f := cli.NewFlags("moqmesh restore", "FILE", restoreAbout)
	var folders folderFlags
	folders.add(f)
	var database secretFlag
	database.add(f, "postgres", "`URL` of a database in place of the one that the server used")
	f.Func("archive-folder", "new or empty `FOLDER` for the recordings (default: in the state folder)", func(dir string) (err error) {
		l.options.ArchiveFolder, err = filepath.Abs(dir)
		return err
	})
	l.file, err = parseFile(f, args)
	if err != nil {
		return err
	}
	l.options.Postgres, err = readPostgres(f, database)
	if err != nil {
		return err
	}
	l.options.Folder, l.options.Bin, err = folders.find()
	return err
}

func (l *restoreLine) Run(ctx context.Context, std cli.Streams) error {
	in := std.In
	if l.file != "-" {
		f, err := os.Open(l.file)
		if err != nil {
			return text.FileError(err)
		}
		defer func() { _ = f.Close() }() // it was only read
		in = f
	}
	restored, err := backup.Restore(ctx, l.options, in)
	if err != nil {
		return err
	}
	tell(std.Out, fmt.Sprintf("Restored the backup of %s into %s.", restored.Created.Format(time.RFC3339), l.options.Folder))
	tell(std.Out, restored.Notes...)
	tell(std.Out, "Make sure that the original is off, and start the service with 'moqmesh up' and the same --state, or 'systemctl enable --now moqmesh-up'.")
	if restored.InPostgres() {
		tell(std.Out, "If only PostgreSQL was lost, leave the original running, and delete this folder instead.")
	}
	warnOfSettings(ctx, std.Err, l.options.Folder, "the service will not start until you correct its settings")
	return nil
}
