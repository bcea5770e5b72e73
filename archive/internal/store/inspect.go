package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Inspection is a look at an archive that changes neither its folder nor its bucket, so the archive may be running.
type Inspection struct {
	store   *Store
	scratch string // a temporary folder with the manifests of a bucket; "" = none
}

// Inspect reads the manifests in dir, or those in the bucket if dir is "" or no archive yet.
func Inspect(ctx context.Context, dir string, opts Options) (_ *Inspection, err error) {
	in := new(Inspection)
	if _, err := os.Stat(filepath.Join(dir, formatFile)); opts.Bucket != nil && (dir == "" || errors.Is(err, fs.ErrNotExist)) {
		if in.scratch, err = os.MkdirTemp("", "moqmesh-archive"); err != nil {
			return nil, err
		}
		dir, opts.Sync = in.scratch, func(*os.File) error { return nil }
	}
	if in.store, err = newStore(dir, opts); err != nil {
		return nil, errors.Join(err, os.RemoveAll(in.scratch))
	}
	if err := in.load(ctx); err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return in, nil
}

func (in *Inspection) load(ctx context.Context) error {
	s := in.store
	found, err := s.files.read(ctx, formatFile, 0, 100)
	if err != nil {
		return fmt.Errorf("no archive found: %w", err)
	}
	switch err = checkFormat(string(found)); {
	case err != nil:
	case in.scratch != "":
		err = s.restore(ctx, true)
	case s.files.bucket == nil && s.files.has(bucketFile):
		err = errNoBucket
	}
	if err != nil {
		return err
	}
	if s.lock, err = s.files.root.Open("."); err != nil { // only to ask for the disk's space
		return err
	}
	s.files.readOnly = true
	return s.load(ctx)
}

// Close ends the inspection.
func (in *Inspection) Close() error { return errors.Join(in.store.Close(), os.RemoveAll(in.scratch)) }

// Rules is [Store.Rules].
func (in *Inspection) Rules() ([]byte, error) { return in.store.Rules() }

// Forecast is what a policy would do now.
type Forecast struct {
	Stored          int64 // bytes
	Deleted, Hidden []Effect
	// Wait is the running time until the first of what is hidden can be deleted.
	Wait time.Duration
}

// Forecast decides as [Store.Retain] would. The error says that the result lacks what could not be read.
func (in *Inspection) Forecast(ctx context.Context, policy Policy) (Forecast, error) {
	p, deleted := in.store.plan(ctx, policy), make(tally)
	for i, v := range p.verdicts {
		deleted.add(p.stocks[i].Account, v.Delete, 0, v.Delete.Bytes)
	}
	f := Forecast{Deleted: deleted.effects(), Hidden: p.held().effects(), Wait: p.terms.Wait}
	for _, r := range in.store.All() {
		f.Stored += r.Size()
	}
	if n := in.store.Counters.ReadErrors.Load(); n > 0 {
		return f, fmt.Errorf("%d files could not be read, so more may be deleted", n)
	}
	return f, context.Cause(ctx)
}
