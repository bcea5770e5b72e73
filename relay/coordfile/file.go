package coordfile

import (
	"context"
	"fmt"
	"os"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// mode is that of a file that Update makes: its relay may run as another user of the group.
const mode = 0o664

// Read returns the document in the file with the given name, read under a shared lock.
// It waits for the lock until ctx ends. A missing file is an error that wraps
// fs.ErrNotExist.
func Read(ctx context.Context, name string) (*Document, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("coordinator file: %w", err)
	}
	defer f.Close()
	if err := fsutil.Lock(ctx, f, fsutil.Shared); err != nil {
		return nil, fmt.Errorf("lock coordinator file: %w", err)
	}
	data, err := load(f)
	if err != nil {
		return nil, err
	}
	return Parse(data)
}

// Outcome is what an update did.
type Outcome struct {
	Wrote bool // the file was not as wanted
	// Damage is why the file could not be read, nil when it could. Under the lock that
	// is the work of a writer that died within its turn, or of a person who mistyped: the
	// document began anew.
	Damage *Damage
}

// Damage is a document that could not be read.
type Damage struct {
	Content []byte // what the file held
	Err     error
}

// Update lets change work on the document in the file with the given name, alone, and
// writes it back into the same inode if change reports that it changed anything. It
// makes the file if there is none, and waits for the lock until ctx ends. When writing
// goes wrong, on a full disk for example, the file holds what it held before.
func Update(ctx context.Context, name string, change func(*Document) (changed bool)) (Outcome, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, mode)
	if err != nil {
		return Outcome{}, fmt.Errorf("coordinator file: %w", err)
	}
	defer f.Close() // lets go of the lock
	if err := fsutil.Lock(ctx, f, fsutil.Exclusive); err != nil {
		return Outcome{}, fmt.Errorf("lock coordinator file: %w", err)
	}
	return update(f, change)
}

func update(f inode, change func(*Document) bool) (out Outcome, err error) {
	was, err := load(f)
	if err != nil {
		return Outcome{}, err
	}
	var damage *Damage
	d, err := Parse(was)
	if err != nil {
		d, damage = &Document{}, &Damage{was, err}
	}
	if !change(d) && damage == nil {
		return Outcome{}, nil
	}
	next, err := d.Encode()
	if err != nil {
		return Outcome{}, err
	}
	if err := rewrite(f, was, next); err != nil {
		return Outcome{}, err
	}
	return Outcome{Wrote: true, Damage: damage}, nil
}
