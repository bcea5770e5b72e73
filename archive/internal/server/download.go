package server

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

const (
	// maxDownloads bounds the requests for clips that are being answered, and so keeps connections free for other requests.
	maxDownloads = maxClients / 4
	// connectionMemory is about what a download takes for its goroutines and the buffers of HTTP and TLS.
	connectionMemory = 96 << 10
)

// download is one request's use of a clip.
type download struct {
	cache        *clipCache
	ctx          context.Context // ends with the request, or when the download or its clip is evicted
	cancel       context.CancelCauseFunc
	slot, memory *quota.Lease
	entry        *cachedClip // nil = it has none yet
	unwatch      func() bool // stops following the entry's eviction
}

// download admits a request and gets its clip. The caller must call close.
func (c *clipCache) download(ctx context.Context, parts []clip.Part) (*download, error) {
	d, account := &download{cache: c}, share.Account(parts[0].Run.Broadcast)
	d.ctx, d.cancel = context.WithCancelCause(ctx)
	d.slot, d.memory = c.downloads.Lease(account, d.evict), c.memory.Lease(account, d.evict)
	if err := d.prepare(parts); err != nil {
		d.close()
		return nil, err
	}
	return d, nil
}

func (d *download) prepare(parts []clip.Part) (err error) {
	if !d.slot.Take(1) {
		return errDownloads
	}
	if d.entry, err = d.cache.get(d.ctx, parts); err != nil {
		return err
	}
	d.unwatch = context.AfterFunc(d.entry.held, d.evict)
	return d.cache.reserve(d.memory, d.entry.clip.ReaderMemory()+connectionMemory)
}

func (d *download) evict() { d.cancel(errEvicted) }

func (d *download) close() {
	d.cancel(nil)
	d.slot.Release()
	d.memory.Release()
	if d.entry != nil {
		d.unwatch()
		d.cache.put(d.entry)
	}
}

// send writes the clip, or ranges of it. It returns why that broke off, unless the request has ended.
func (d *download) send(w http.ResponseWriter, r *http.Request) error {
	defer httpserve.Interrupt(d.ctx, w)()
	file, done := d.entry.clip.Open(d.ctx)
	defer done()
	content := &watchedReader{file: file}
	http.ServeContent(patientWriter{w, d.ctx}, r, "", time.Time{}, content)
	switch err := content.close(); {
	case errors.Is(context.Cause(d.ctx), errEvicted):
		return errEvicted
	case err != nil && d.ctx.Err() == nil:
		d.cache.forget(d.entry) // so the next request is told what is wrong
		return err
	}
	return nil
}

// patientWriter gives a client requestTimeout for each piece of a response, instead of for all of it, until ctx ends.
type patientWriter struct {
	http.ResponseWriter
	ctx context.Context
}

func (w patientWriter) Write(p []byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(requestTimeout)) // our servers support it
	// Only now, or the new deadline could undo an interruption.
	if err := context.Cause(w.ctx); err != nil {
		return 0, err
	}
	return w.ResponseWriter.Write(p)
}

// watchedReader keeps the error of a read, which [http.ServeContent] does not return. For a request with several ranges that
// function reads on a goroutine for which it does not wait, so close ends the reading.
type watchedReader struct {
	mu     sync.Mutex
	file   io.ReadSeeker
	err    error
	closed bool
}

func (r *watchedReader) Seek(offset int64, whence int) (int64, error) {
	return r.file.Seek(offset, whence)
}

func (r *watchedReader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return 0, io.ErrClosedPipe
	}
	n, err := r.file.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

func (r *watchedReader) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	return r.err
}
