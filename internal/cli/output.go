package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// AddShortOutput adds -o for --output, but only if args have it: the help would list it as --o.
func AddShortOutput(f *FlagSet, args []string, output *string) {
	if slices.ContainsFunc(args, func(arg string) bool { return arg == "-o" || strings.HasPrefix(arg, "-o=") }) {
		f.StringVar(output, "o", "", "short for --output")
	}
}

// OpenOutput checks that a file can be written. It is created, or replaced, only when there is something to write.
func OpenOutput(name string) (io.WriteCloser, error) {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return &lateFile{name: name}, tryCreate(name)
	}
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() { // a pipe or device loses nothing, and may notice a close
		return f, nil
	}
	return &lateFile{name: name}, f.Close()
}

// tryCreate reports why a new file cannot be made, and leaves none.
func tryCreate(name string) error {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, fs.ErrExist) { // a link to a file that is not there yet
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(name))
}

// lateFile is a file that is created on first use. A recorder needs Seek and WriteAt to add a track to its header.
type lateFile struct {
	name string
	file *os.File // nil before that
}

func (f *lateFile) create() (err error) {
	if f.file == nil {
		f.file, err = os.Create(f.name)
	}
	return err
}

func (f *lateFile) Write(p []byte) (int, error) {
	if err := f.create(); err != nil {
		return 0, err
	}
	return f.file.Write(p)
}

func (f *lateFile) WriteAt(p []byte, offset int64) (int, error) {
	if err := f.create(); err != nil {
		return 0, err
	}
	return f.file.WriteAt(p, offset)
}

func (f *lateFile) Seek(offset int64, whence int) (int64, error) {
	if err := f.create(); err != nil {
		return 0, err
	}
	return f.file.Seek(offset, whence)
}

func (f *lateFile) Close() error {
	if f.file == nil {
		return nil
	}
	return f.file.Close()
}

// ReadFile reads a file, or standard input for "-", of at most limit bytes.
func ReadFile(name string, stdin io.Reader, limit int64) ([]byte, error) {
	r := stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, text.FileError(err)
		}
		defer f.Close()
		r = f
	}
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("%s: more than %d bytes", name, limit)
	}
	return text.Decode(data), err
}

// IsTerminal says whether a person may be watching w.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && takesEscapes(f)
}
