package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

const (
	// publishEvery is the least time between two versions of changesFile, and republishEvery the longest.
	publishEvery, republishEvery = 500 * time.Millisecond, time.Minute
	// A change list keeps the runs of its last keptVersions, but at least minChanges and at most maxChanges.
	keptVersions, minChanges, maxChanges = 600, 256, 10_000
)

// position names a version of a change list.
type position struct {
	// Epoch is random. A new one begins whenever changes may have gone unlisted, as after a crash.
	Epoch string `json:"epoch"`
	Seq   int64  `json:"seq"`
}

// changeList is the content of changesFile, from which twins learn which runs to read again.
type changeList struct {
	position                  // comes first, so that the first bytes of the file tell whether it has changed
	Floor    int64            `json:"floor"` // the changes of this version and earlier ones may be missing
	Archive  string           `json:"archive"`
	Requests string           `json:"requests,omitempty"` // the digest of requestsFile; "" = there is none
	Runs     map[string]int64 `json:"runs"`               // by key: the version that first had the run's last change
}

// covers reports whether the list has all changes since a position.
func (c changeList) covers(p position) bool {
	return p.Epoch == c.Epoch && c.Floor <= p.Seq && p.Seq <= c.Seq
}

// trim drops the oldest changes.
func (c *changeList) trim() {
	keys := slices.SortedFunc(maps.Keys(c.Runs), func(a, b string) int { return cmp.Compare(c.Runs[b], c.Runs[a]) })
	for i, key := range keys {
		if seq := c.Runs[key]; i >= maxChanges || i >= minChanges && seq <= c.Seq-keptVersions {
			c.Floor = max(c.Floor, seq)
			delete(c.Runs, key)
		}
	}
}

// journal tells twins what an archive has changed in its bucket. nil: it has no twins.
type journal struct {
	store      *Store
	publishing semaphore // keeps the versions in order

	mu        sync.Mutex // guards what follows
	list      changeList
	dirty     bool
	requests  []byte // the content that requestsFile is to have
	published time.Time
}

func newJournal(s *Store, last changeList) *journal {
	if last.Epoch == "" || last.Runs == nil {
		last = changeList{position: position{Epoch: rand.Text()}, Runs: make(map[string]int64)}
	}
	return &journal{store: s, publishing: newLock(), list: last, dirty: true}
}

// note lists the run of an object that has been written or deleted.
func (j *journal) note(object string) {
	segments := strings.SplitN(object, "/", 3)
	if j == nil || len(segments) < 3 {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.list.Runs[segments[0]+"/"+segments[1]], j.dirty = j.list.Seq+1, true
}

// request sets the content of requestsFile.
func (j *journal) request(doc []byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.requests, j.dirty = doc, j.dirty || digest(doc) != j.list.Requests
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}

// keep publishes the list until ctx ends.
func (j *journal) keep(ctx context.Context) {
	for range timing.Ticks(ctx, publishEvery) {
		if err := j.publish(ctx); err != nil && ctx.Err() == nil {
			_ = j.store.failed(&j.store.Counters.UploadErrors, "archive cannot tell its twins what it has uploaded; will retry", err)
		}
	}
}

// publish uploads the next version, if one is due.
func (j *journal) publish(ctx context.Context) error {
	if j == nil {
		return nil
	}
	if err := j.publishing.wait(ctx); err != nil {
		return err
	}
	defer j.publishing.release()
	next, requests, due := j.advance()
	if !due {
		return nil
	}
	err := j.upload(ctx, &next, requests)
	j.mu.Lock()
	defer j.mu.Unlock()
	if err != nil {
		j.dirty = true
		return err
	}
	j.list.Requests, j.published = next.Requests, time.Now()
	return nil
}

// advance begins a version if one is due, and returns a copy of it.
func (j *journal) advance() (next changeList, requests []byte, due bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.dirty && time.Since(j.published) < republishEvery {
		return next, nil, false
	}
	j.dirty, j.list.Archive = false, j.store.id
	j.list.Seq++
	j.list.trim()
	return j.listLocked(), j.requests, true
}

func (j *journal) listLocked() changeList {
	list := j.list
	list.Runs = maps.Clone(list.Runs)
	return list
}

// upload writes a version, after the requests that it names.
func (j *journal) upload(ctx context.Context, list *changeList, requests []byte) error {
	b := j.store.files.bucket
	if requests != nil && digest(requests) != list.Requests {
		if err := b.Put(ctx, requestsFile, section(requests), true); err != nil {
			return err
		}
		list.Requests = digest(requests)
	}
	doc, err := json.Marshal(list)
	if err != nil {
		return err
	}
	return b.Put(ctx, changesFile, section(doc), true)
}
