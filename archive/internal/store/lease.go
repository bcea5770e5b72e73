package store

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// The owner of a bucket writes a heartbeat every beatEvery. It changes the bucket only within leaseTime of having seen that it is
// still the owner. Another folder takes over after takeoverWait without a heartbeat. No clocks are compared.
const beatEvery, leaseTime, takeoverWait = 15 * time.Second, 30 * time.Second, 45 * time.Second

// errRefused marks the reasons against using a bucket that waiting does not cure.
var errRefused = errors.New("s3.url is refused")

// heartbeat is the content of ownerFile. The zero value: the bucket has no owner.
type heartbeat struct {
	Owner string `json:"owner"` // random, and new with each takeover
	Beat  uint64 `json:"beat"`
}

// binding is the content of bucketFile: what a folder knows of its bucket.
type binding struct {
	heartbeat        // the last that it has tried to write
	Archive   string `json:"archive"` // the identity in the bucket; "" = not seen yet
	// Inode is that of lockFile when folder and bucket were last compared. A copy of the folder has another.
	Inode uint64 `json:"inode"`
}

// covers reports whether the folder has seen all that the writer of a heartbeat has done.
func (b binding) covers(h heartbeat) bool {
	return h == heartbeat{} || h.Owner == b.Owner && h.Beat <= b.Beat
}

// lease is a bucket that refuses changes unless this folder owns it.
type lease struct {
	Bucket
	store *Store
	seen  atomic.Pointer[time.Time] // when the bucket was last ours; nil = it is not

	lock    semaphore // guards what follows
	binding binding
	marked  bool // this process has written formatFile and idFile
}

// Put implements [Bucket].
func (l *lease) Put(ctx context.Context, key string, content *io.SectionReader, replace bool) error {
	if err := l.ensure(ctx); err != nil {
		return err
	}
	defer l.store.journal.note(key) // a request that has failed may have had its effect
	return l.Bucket.Put(ctx, key, content, replace)
}

// Delete implements [Bucket].
func (l *lease) Delete(ctx context.Context, key string) error {
	if err := l.ensure(ctx); err != nil {
		return err
	}
	defer l.store.journal.note(key)
	return l.Bucket.Delete(ctx, key)
}

func (l *lease) valid() bool {
	seen := l.seen.Load()
	return seen != nil && time.Since(*seen) < leaseTime
}

// ensure renews a lease that has run out. It is enough that nobody else has it: a bucket over its quota takes no heartbeat, and
// needs deletes.
func (l *lease) ensure(ctx context.Context) error {
	if l.valid() {
		return nil
	}
	if err := l.lock.wait(ctx); err != nil {
		return err
	}
	defer l.lock.release()
	if l.valid() {
		return nil
	}
	if err := l.renew(ctx); !l.valid() {
		return err
	}
	return nil
}

// keep renews the lease until ctx ends.
func (l *lease) keep(ctx context.Context) {
	for range timing.Ticks(ctx, beatEvery) {
		l.lock.acquire()
		err := l.renew(ctx)
		l.lock.release()
		if err != nil && ctx.Err() == nil {
			_ = l.store.failed(&l.store.Counters.UploadErrors, "archive cannot renew its lease of the bucket", err)
		}
	}
}

// renew writes the next heartbeat, unless another folder has written one. The caller has the lock.
func (l *lease) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, beatEvery)
	defer cancel()
	asked := time.Now()
	last, err := l.look(ctx)
	if err == nil && !l.binding.covers(last) {
		err = fmt.Errorf("%w: another folder has taken it over; stop one of the two archives, and restart the other", errRefused)
	}
	if errors.Is(err, errRefused) {
		l.seen.Store(nil)
	}
	if err != nil {
		return err
	}
	l.seen.Store(&asked)
	return l.beat(ctx, last)
}

// look returns the last heartbeat, if the bucket is that of this folder.
func (l *lease) look(ctx context.Context) (last heartbeat, err error) {
	data, err := l.text(ctx, ownerFile)
	if err != nil {
		return last, err
	}
	if data != "" && json.Unmarshal([]byte(data), &last) != nil {
		return last, fmt.Errorf("%w: its %s is damaged; delete that", errRefused, ownerFile)
	}
	if last.Owner != l.binding.Owner || l.binding.Archive == "" {
		err = l.identify(ctx)
	}
	return last, err
}

// beat writes the heartbeat that follows last. The folder learns it first, so that a crash does not make it look outdated.
func (l *lease) beat(ctx context.Context, last heartbeat) error {
	if err := l.mark(ctx); err != nil {
		return err
	}
	l.binding.Beat = last.Beat + 1
	_ = l.store.writeFailed(l.store.writeManifest(bucketFile, l.binding)) // the next start then compares folder and bucket
	data, err := json.Marshal(l.binding.heartbeat)
	if err != nil {
		return err
	}
	return l.Bucket.Put(ctx, ownerFile, section(data), true)
}

// mark makes the bucket an archive. These small writes also show whether it takes conditional ones.
func (l *lease) mark(ctx context.Context) error {
	if l.marked {
		return nil
	}
	if err := l.Bucket.Put(ctx, formatFile, section([]byte(format)), false); err != nil {
		return err
	}
	if l.binding.Archive == "" {
		if err := l.Bucket.Put(ctx, idFile, section([]byte(l.store.id+"\n")), false); err != nil {
			return fmt.Errorf("%s: %w", idFile, err)
		}
		l.binding.Archive = l.store.id
	}
	l.marked = true
	return nil
}

// text returns the beginning of an object; "" = there is none.
func (l *lease) text(ctx context.Context, key string) (string, error) {
	data, err := l.Get(ctx, key, 0, 1024)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(bytes.TrimSpace(data)), err
}

func section(data []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
}
