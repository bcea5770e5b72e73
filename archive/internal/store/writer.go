package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// chunkTime is the age at which a chunk is sealed.
	chunkTime = 30 * time.Second
	// keptBuffer is the largest buffer that a writer keeps between records.
	keptBuffer = 256 << 10
)

// Writer appends to a track. Groups can be written in any order and at the same time, each by one goroutine. After an error the
// call has had no effect, and can be repeated.
type Writer struct {
	*Track
	// Arrival dates the records in place of the run's clock, for a track that is derived from earlier ones; 0 = the clock does.
	Arrival int64

	lock       semaphore // guards what follows
	page       *page     // nil = none is open
	queued     int       // chunks of the page that were handed to the uploader
	file       *os.File  // of the page's last chunk; nil = that is sealed
	size       int64     // of file
	began      int64     // arrival of the file's first record
	unsynced   bool
	buffer     []byte
	unfinished map[uint64]int // frames of the groups that Resume has returned and that have not ended
}

// Resume prepares a group for writing, and returns how many of its frames are stored. whole: nothing is missing.
func (w *Writer) Resume(ctx context.Context, group uint64) (frames int, whole bool, err error) {
	parts, _, err := w.locate(ctx, group)
	if err != nil {
		return 0, false, err
	}
	for _, p := range parts {
		frames, whole = max(frames, int(p.First+p.Frames)), whole || p.Last == chunk.Whole
	}
	if !whole {
		w.lock.acquire()
		defer w.lock.release()
		w.unfinished[group] = frames
	}
	return frames, whole, nil
}

// Append adds the next frame to a group that Resume has prepared.
func (w *Writer) Append(group uint64, f moq.Frame) error {
	if w.run.store.Stopped() {
		return ErrDiskFull
	}
	return w.write(chunk.Record{Kind: chunk.Frame, Group: group, Timestamp: f.Timestamp, Payload: f.Payload})
}

// Finish ends a group that Resume has prepared, as whole or as cut.
func (w *Writer) Finish(group uint64, whole bool) error {
	if whole {
		return w.write(chunk.Record{Kind: chunk.Whole, Group: group})
	}
	return w.write(chunk.Record{Kind: chunk.Cut, Group: group})
}

// Leave forgets a group that Resume has prepared. It stays pending if it has frames.
func (w *Writer) Leave(group uint64) {
	w.lock.acquire()
	defer w.lock.release()
	delete(w.unfinished, group)
}

// Abandon says that a group gets no more frames, although its end could not be written.
func (w *Writer) Abandon(group uint64) { w.update(func() { delete(w.pending, group) }) }

func (w *Writer) write(r chunk.Record) error {
	return w.run.writing(func() error { return w.writeRecord(r) })
}

func (w *Writer) writeRecord(r chunk.Record) error {
	r.Arrival = cmp.Or(w.Arrival, w.run.Now())
	w.lock.acquire()
	defer w.lock.release()
	index, ok := w.unfinished[r.Group]
	if r.Index = index; !ok || r.Kind == chunk.Frame && (index >= moq.MaxFrames || len(r.Payload) > moq.MaxFrame) {
		return fmt.Errorf("group %d takes no more frames", r.Group)
	}
	s := w.run.store
	if s.journal != nil && w.due(r.Arrival) { // no record of the next round may get in before Advance is called
		_ = s.writeFailed(errors.Join(w.seal(), w.closeOldPage(r.Arrival))) // the next seal repeats what has failed
	}
	fresh := w.file == nil
	w.buffer = w.buffer[:0]
	if fresh {
		if err := w.create(r); err != nil {
			return s.writeFailed(err)
		}
		w.buffer = append(w.buffer, chunk.Header...)
	}
	header := len(w.buffer)
	w.buffer = r.Append(w.buffer)
	if _, err := w.file.WriteAt(w.buffer, w.size); err != nil {
		w.undo(r, fresh)
		return s.writeFailed(err)
	}
	written := len(w.buffer)
	w.size, w.unsynced = w.size+int64(written), true
	if cap(w.buffer) > keptBuffer {
		w.buffer = nil
	}
	s.Counters.Bytes.Add(uint64(written))
	if r.Kind == chunk.Frame {
		s.Counters.Frames.Add(1)
		w.lastFrame.Store(r.Arrival)
		w.unfinished[r.Group]++
	} else {
		delete(w.unfinished, r.Group)
	}
	first, full := w.index(r, written-header, written, fresh)
	if first {
		w.run.notify()
	}
	if full {
		_ = s.writeFailed(w.seal()) // the record is stored
	}
	return nil
}

// create opens the file of a chunk that begins with r, and a page if none is open.
func (w *Writer) create(r chunk.Record) error {
	name, files := chunk.Name(r), &w.run.store.files
	if w.page != nil && slices.ContainsFunc(w.page.chunks, func(c chunk.Summary) bool { return c.Name() == name }) {
		if err := w.closePage(); err != nil { // a group that was cut continues with timestamp 0
			return err
		}
	}
	if w.page == nil {
		p := &page{Number: r.Arrival / 1000, MinGroup: r.Group, Open: true, Local: true, chunks: []chunk.Summary{}}
		p.Boot, p.notes = w.run.store.boot, &pageNotes{began: time.Now(), beganAt: w.run.Now()}
		w.update(func() {
			if pages := w.state.Pages; len(pages) > 0 {
				p.Number = max(p.Number, pages[len(pages)-1].Number+1)
			}
			w.state.Pages = append(w.state.Pages, p)
		})
		w.page, w.queued = p, 0
	}
	key := w.pageKey(w.page)
	if err := files.makeFolder(key); err != nil {
		return err
	}
	file, err := files.root.OpenFile(key+"/"+name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	if err := files.syncFolder(key); err != nil {
		return errors.Join(err, file.Close())
	}
	w.file, w.size, w.began = file, 0, r.Arrival
	return nil
}

// undo removes what a failed write may have left. If that fails too, the next record overwrites it, or a start cuts it off.
func (w *Writer) undo(r chunk.Record, fresh bool) {
	if !fresh {
		_ = w.file.Truncate(w.size)
		return
	}
	_ = w.file.Close()
	_ = w.run.store.files.root.Remove(w.pageKey(w.page) + "/" + chunk.Name(r))
	w.file = nil
}

// index makes a record that was written visible to readers. grown is its size with the header of a fresh chunk.
// first: it begins the first group since the start of the process. full: the chunk has to be sealed.
func (w *Writer) index(r chunk.Record, size, grown int, fresh bool) (first, full bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.page
	if fresh {
		p.chunks, p.writing = append(p.chunks, chunk.Summary{}), true
		p.Chunks++
	}
	c := &p.chunks[len(p.chunks)-1]
	c.Add(r, size) // its index follows from the records before
	added := Extent{Bytes: int64(grown), MinTime: r.Timestamp, MaxTime: r.Timestamp, First: r.Arrival, Last: r.Arrival}
	if r.Kind == chunk.Frame && r.Index == 0 {
		added.Groups = 1
		w.begun = append(w.begun[max(len(w.begun)+1-maxBegun, 0):], Group{r.Group, r.Timestamp, r.Arrival})
		w.serial++
	}
	p.add(added)
	p.MinGroup, p.MaxGroup = min(p.MinGroup, r.Group), max(p.MaxGroup, r.Group)
	if r.Kind == chunk.Frame {
		w.pending[r.Group] = struct{}{}
	} else {
		delete(w.pending, r.Group)
	}
	w.changed.Open()
	return added.Groups == 1 && w.serial == 1, c.Full()
}

// Advance syncs what was written, and seals a chunk or closes a page that is old enough. Call it once a second.
func (w *Writer) Advance() error { return w.run.writing(w.advance) }

func (w *Writer) advance() error {
	now := w.run.Now()
	w.lock.acquire()
	defer w.lock.release()
	var err error
	if w.due(now) {
		err = w.seal()
	} else if w.file != nil && w.unsynced {
		w.unsynced = false
		err = w.run.store.files.sync(w.file)
	}
	err = errors.Join(err, w.closeOldPage(now))
	if err == nil && w.file == nil && w.page != nil {
		err = w.savePage() // in case that has failed before
	}
	return errors.Join(w.run.store.writeFailed(err), w.save())
}

// due reports whether there is an open chunk, and it is old enough to be sealed.
func (w *Writer) due(now int64) bool {
	if w.file != nil && w.run.store.journal != nil {
		return round(w.run.started, now) != round(w.run.started, w.began)
	}
	return w.file != nil && now-w.began >= chunkTime.Milliseconds()
}

// closeOldPage closes the open page if it is old enough, and its chunks are sealed.
func (w *Writer) closeOldPage(now int64) error {
	if w.file != nil || w.page == nil || now-w.page.notes.beganAt < pageTime.Milliseconds() {
		return nil
	}
	return w.closePage()
}

// seal completes the open chunk. On a full disk it may lack its footer, which only makes it slower to rebuild an index.
func (w *Writer) seal() error {
	chunks := w.page.chunks // only the writer changes them
	_, err := w.file.WriteAt(chunks[len(chunks)-1].Footer(), w.size)
	err = errors.Join(err, w.run.store.files.sync(w.file), w.file.Close())
	w.file, w.unsynced = nil, false
	w.mu.Lock()
	w.page.writing = false
	w.mu.Unlock()
	spans := 0
	for _, c := range chunks {
		spans += len(c.Spans)
	}
	if spans >= pageSpans {
		return errors.Join(err, w.closePage())
	}
	return errors.Join(err, w.savePage())
}

// savePage writes the index of the sealed chunks. Only then may they leave the disk: a start must not depend on the bucket.
func (w *Writer) savePage() error {
	p := w.page
	if w.queued == len(p.chunks) {
		return nil
	}
	if err := w.run.store.saveIndex(w.pageKey(p), p.chunks); err != nil {
		return err
	}
	for ; w.queued < len(p.chunks); w.queued++ {
		w.uploadFile(p, p.chunks[w.queued].Name())
	}
	return nil
}

// closePage ends the open page, whose chunks are sealed. If its index cannot be saved, the page stays open.
func (w *Writer) closePage() error {
	if err := w.savePage(); err != nil {
		return err
	}
	w.close(w.page)
	w.page = nil
	return nil
}

// close ends a page whose index is saved.
func (t *Track) close(p *page) {
	var chunks []chunk.Summary
	t.update(func() { chunks, p.chunks, p.Open = p.chunks, nil, false })
	if len(chunks) > 0 {
		t.run.store.indexes.put(t.run, p, chunks)
		t.uploadFile(p, indexFile)
	}
}

// Close seals what is open. The track can be continued with another writer, until it is ended.
func (w *Writer) Close() error {
	w.lock.acquire()
	defer w.lock.release()
	err := w.run.writing(w.closeFiles)
	if w.file != nil { // the run is deleted
		_ = w.file.Close()
		w.file = nil
	}
	return err
}

func (w *Writer) closeFiles() (err error) {
	if w.file != nil {
		err = w.seal()
	}
	if w.page != nil { // if this fails, the page stays in memory, and the next start closes it
		err = errors.Join(err, w.closePage())
	}
	return errors.Join(w.run.store.writeFailed(err), w.save())
}
