package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// files reads local files. It reads them at every check, because changed content can have the same size and time stamp.
type files struct {
	paths  []string
	hidden []bool // file names that may be secrets
	max    int64
}

func (f files) read(context.Context) (answer, error) {
	var a answer
	for i, path := range f.paths {
		doc, err := readFile(path, f.max)
		if missing, ok := errors.AsType[*fs.PathError](err); ok && f.hidden[i] {
			err = missing.Err // the caller adds the location without the name
		}
		if err != nil {
			return answer{}, err
		}
		a.docs = append(a.docs, doc)
	}
	return a, nil
}

func (f files) refuse()      {}
func (f files) shares() bool { return false }

// readFile reads a regular file of at most limit bytes. Opening anything else might block forever.
func readFile(path string, limit int64) ([]byte, error) {
	file, err := fsutil.OpenRegular(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	doc, err := readBounded(file, limit)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return doc, nil
}

var errTooLong = errors.New("longer than allowed")

// readBounded reads r to the end, which must come within limit bytes.
func readBounded(r io.Reader, limit int64) ([]byte, error) {
	doc, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(doc)) > limit {
		return nil, fmt.Errorf("%w: %d bytes", errTooLong, limit)
	}
	return doc, nil
}
