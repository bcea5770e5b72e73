package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// description is the answer to our request for a track's info.
type description struct {
	done chan struct{} // closed when the track has its info, or the feed has ended for the lack of it

	// Valid from then on, for 07:
	ok        bool
	format    lite07.TrackInfo
	datagrams bool // the publisher has the name only as a track of datagrams
}

// describe requests the track's info.
func (u *upstream) describe(ctx context.Context, w *moq.TrackWriter) *description {
	d := &description{done: make(chan struct{})}
	if !u.s.v.HasTrackInfo() {
		if err := w.SetInfo(moq.DefaultTrackInfo); err != nil {
			w.Abort(err)
		}
		close(d.done)
		return d
	}
	waited := u.watchdog.Request()
	ctx, cancel := context.WithTimeoutCause(ctx, u.s.peer.Limits.Request, moq.ErrTimeout)
	stop := ingress.WhileWanted(ctx, w, func() {
		if w.Release() {
			cancel()
		}
	})
	kind := lite.StreamTrack
	if u.s.routesTracks() {
		kind = streamTrackAt
	} else if u.s.carriesObjects() {
		kind = streamTrackObjects
	}
	stream, err := u.s.request(ctx, kind, core.ClassTrackInfo, func(b []byte) []byte {
		if u.s.v >= lite.V07 {
			return u.track07(w.Key()).Append(b)
		}
		if kind == streamTrackAt {
			b = wire.AppendVarint(b, w.Relay())
		}
		return lite.Track{Broadcast: u.broadcast(w.Key()), Name: u.s.wireName(w.Key().Name)}.Append(b, u.s.v)
	})
	stop()
	u.s.peer.Work.Go(func() {
		defer close(d.done)
		defer cancel()
		var info moq.TrackInfo
		if err == nil && u.s.v >= lite.V07 {
			info, err = u.readInfo07(ctx, stream, w.Key(), d)
		} else if err == nil {
			err = u.readAnswer(ctx, stream, func(r *bufio.Reader) (err error) {
				info, err = u.readInfo(ctx, r, kind, w)
				return err
			})
		}
		if waited(); err == nil {
			err = w.SetInfo(info)
		}
		d.ok = err == nil
		if !d.ok {
			u.s.peer.CountTimeout(err)
			u.s.peer.Avoid(u.watchdog, err)
			u.s.breakOff(w, err)
		}
	})
	return d
}

// readAnswer has read take the answer to a request for a track's info, and ends the stream.
func (u *upstream) readAnswer(ctx context.Context, stream core.Stream, read func(*bufio.Reader) error) error {
	defer context.AfterFunc(ctx, func() { cancelStream(stream) })()
	r := bufio.NewReaderSize(countReads{stream, u.s, core.ClassTrackInfo}, 64)
	err := read(r)
	if answers(err) {
		u.watchdog.Heard()
	}
	if err != nil {
		cancelStream(stream)
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return fmt.Errorf("track info: %w", err)
	}
	closeAfterMessage(stream)
	u.s.peer.Work.Go(func() { awaitFIN(stream, r) })
	return nil
}

// cancelStream ends both halves of one of our requests.
func cancelStream(stream core.Stream) {
	stream.Reset(core.StreamCancelled)
	stream.Stop(core.StreamCancelled)
}

// readInfo reads the answer on 05 and 06, and gives w the properties in it.
func (u *upstream) readInfo(ctx context.Context, r *bufio.Reader, kind lite.BidiStream, w *moq.TrackWriter) (info moq.TrackInfo, err error) {
	if kind == streamTrackAt {
		if err = readRefusal(r); err == nil {
			_, err = r.ReadByte() // answerInfo
		}
	}
	var body []byte
	if err == nil {
		body, err = lite.ReadBody(r, u.s.v, nil)
	}
	if err == nil && kind != lite.StreamTrack {
		err = readTrackProperties(r, w)
	}
	if err == nil && u.s.peer.Config.Setup.Details {
		_, err = u.s.PeerSetup(ctx)
	}
	if err == nil && u.s.carriesDetails() {
		var details lite07.TrackInfo
		details, err = readMessage07(r, lite07.DecodeTrackInfo)
		info = modelInfo(details)
	}
	if err != nil {
		return info, err
	}
	m, err := lite.DecodeTrackInfo(body, u.s.v)
	info.Priority, info.MaxAge, info.Timescale = m.Priority, m.MaxAge, m.Timescale
	return info, err
}

// readMessage07 reads a message that has no type.
func readMessage07[M any](r *bufio.Reader, decode func([]byte) (M, error)) (m M, err error) {
	body, err := lite07.ReadBody(r)
	if err != nil {
		return m, err
	}
	return decode(body)
}

// readInfo07 reads the answer on 07. Our tracks have groups and datagrams under one name, so if the publisher has no groups
// there, it is asked for datagrams.
func (u *upstream) readInfo07(ctx context.Context, stream core.Stream, key moq.TrackKey, d *description) (_ moq.TrackInfo, err error) {
	d.format, err = u.readFormat(ctx, stream)
	if errors.Is(egress.ModelError(err), moq.ErrNotFound) {
		if format, ok := u.askDatagramFormat(ctx, key); ok {
			d.format, d.datagrams, err = format, true, nil
		}
	}
	return modelInfo(d.format), err
}

func (u *upstream) readFormat(ctx context.Context, stream core.Stream) (format lite07.TrackInfo, err error) {
	err = u.readAnswer(ctx, stream, func(r *bufio.Reader) (err error) {
		format, err = readMessage07(r, lite07.DecodeTrackInfo)
		return err
	})
	return format, err
}

// askFormat requests a track's info on 07, and waits for it.
func (u *upstream) askFormat(ctx context.Context, key moq.TrackKey) (lite07.TrackInfo, error) {
	stream, err := u.s.request(ctx, lite.StreamTrack, core.ClassTrackInfo, u.track07(key).Append)
	if err != nil {
		return lite07.TrackInfo{}, err
	}
	return u.readFormat(ctx, stream)
}

// awaitFIN reads the end of a stream after its last message, or stops the stream if that does not come. The transport keeps
// a stream until one of the two has happened, even if the FIN has arrived.
func awaitFIN(stream core.ReceiveStream, r io.ByteReader) {
	_ = stream.SetReadDeadline(time.Now().Add(halfCloseTime)) // if this fails, so does the read
	if _, err := r.ReadByte(); !errors.Is(err, io.EOF) {
		stream.Stop(core.StreamCancelled)
	}
}
