package server

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"mime"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// This file answers with all MP4 files that a span takes: as a list, or as one ZIP file.

const (
	// maxFiles bounds the files of one answer.
	maxFiles = 1000
	// singleFile is the value of the parameter "download" that asks for the first file alone.
	singleFile = "file"
)

var errTooManyFiles = fmt.Errorf("%w: it takes more than %d files", clip.ErrTooLong, maxFiles)

// clipFile is the first file for a query.
type clipFile struct {
	query    clipQuery
	sources  []clip.Source // the file is of the first
	granted  position.Range
	download *download
}

// fileName returns the name of a clip, without an extension.
func fileName(c *clip.Clip) string {
	run := c.Run()
	return fmt.Sprintf("%s-%s-%.0f", strings.TrimSuffix(path.Base("/"+run.Broadcast), ".hang"), run.ID, max(c.From, 0).Seconds())
}

// filesFrom yields a file and those that follow it, and closes each before it cuts the next. The last that it yields may be an error.
func (s *Server) filesFrom(ctx context.Context, f *clipFile) iter.Seq2[*clipFile, error] {
	return func(yield func(*clipFile, error) bool) {
		var err error
		for n := 1; f != nil; n++ {
			more := yield(f, nil)
			c := f.download.entry.clip
			next, rest := f.query.next(f.sources, c), c.Rest > 0
			if f.download.close(); !more || next == "" {
				return
			}
			if n == maxFiles {
				err = errTooManyFiles
				break
			}
			if !rest {
				f.sources = f.sources[1:]
			}
			f, err = s.cutFile(ctx, next, f.sources, f.granted)
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// cutFile returns the file at a reference from [clipQuery.next]; nil = the rest of the span has no media.
func (s *Server) cutFile(ctx context.Context, reference string, sources []clip.Source, granted position.Range) (*clipFile, error) {
	q, err := parseClipQuery(strings.TrimPrefix(reference, "?"))
	if err != nil {
		return nil, err
	}
	req, err := q.request(ctx, sources[0])
	if err == nil {
		req, err = confine(ctx, req, sources[0], granted)
	}
	if err != nil {
		return nil, err
	}
	var d *download
	if parts := sources[0].Parts(req); len(parts) > 0 {
		d, err = s.clips.download(ctx, parts)
	}
	switch {
	case d != nil:
		return &clipFile{q, sources, granted, d}, nil
	case err != nil && !errors.Is(err, clip.ErrEmpty):
		return nil, err
	case len(sources) > 1:
		return s.cutFile(ctx, q.next(sources, new(clip.Clip)), sources[1:], granted)
	}
	return nil, nil
}

// sendFiles answers with a file and those that follow it, and closes it.
func (s *Server) sendFiles(ctx context.Context, w http.ResponseWriter, r *http.Request, grant auth.Grant, first *clipFile) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // cutting can take minutes
	if first.query.list {
		s.listFiles(ctx, patientWriter{w, r.Context()}, first)
		return
	}
	c := first.download.entry.clip
	broadcast := c.Run().Broadcast
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": fileName(c) + ".zip"}))
	if r.Method == http.MethodHead {
		first.download.close()
		return
	}
	metered := s.gate.Meter(w, r, grant)
	defer metered.End()
	s.counts.clips.Add(1)
	if err := s.zipFiles(ctx, metered, first); err != nil {
		if r.Context().Err() == nil {
			s.counts.clipFailed(err)
			s.log.Warn("clip broke off", "broadcast", broadcast, "err", err)
		}
		panic(http.ErrAbortHandler) // the response has no length, so only this tells the client that it is incomplete
	}
}

func (s *Server) listFiles(ctx context.Context, w http.ResponseWriter, first *clipFile) {
	var list apitypes.ClipFiles
	for f, err := range s.filesFrom(ctx, first) {
		if err != nil {
			s.refuseClip(w, err)
			return
		}
		c := f.download.entry.clip
		link := func(download string) string {
			return f.query.link(f.sources[0], map[string]string{"list": "", "download": download})
		}
		list.Files = append(list.Files, apitypes.ClipFile{
			URL: link(""), Download: link(singleFile), From: max(c.From, 0).Seconds(), To: c.To.Seconds(), Bytes: c.Size,
		})
	}
	answer(w, list)
}

func (s *Server) zipFiles(ctx context.Context, w http.ResponseWriter, first *clipFile) error {
	archive, n := zip.NewWriter(patientWriter{w, ctx}), 0
	for f, err := range s.filesFrom(ctx, first) {
		if err != nil {
			return err
		}
		n++
		c := f.download.entry.clip
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: fmt.Sprintf("%03d-%s.mp4", n, fileName(c)), Method: zip.Store, Modified: c.Run().Started()})
		if err == nil {
			err = f.download.copyTo(entry, w)
		}
		if err != nil {
			return err
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // while the next file is cut
	}
	return archive.Close()
}

// copyTo writes the whole clip to something that writes to a response.
func (d *download) copyTo(to io.Writer, response http.ResponseWriter) error {
	defer httpserve.Interrupt(d.ctx, response)()
	file, done := d.entry.clip.Open(d.ctx)
	defer done()
	content := &watchedReader{file: file}
	_, err := io.Copy(to, content)
	if content.close() != nil && d.ctx.Err() == nil {
		d.cache.forget(d.entry) // so the next request is told what is wrong
	}
	return err
}
