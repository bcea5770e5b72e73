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
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// describe requests the track's info. The channel is closed when the track has it, or the feed has
// ended for the lack of it.
func (u *upstream) describe(ctx context.Context, w *moq.TrackWriter) <-chan struct{} {
	described := make(chan struct{})
	if !u.s.v.HasTrackInfo() {
		if err := w.SetInfo(moq.DefaultTrackInfo); err != nil {
			w.Abort(err)
		}
		close(described)
		return described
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
		if kind == streamTrackAt {
			b = wire.AppendVarint(b, w.Relay())
		}
		return lite.Track{Broadcast: u.broadcast(w.Key()), Name: u.s.wireName(w.Key().Name)}.Append(b, u.s.v)
	})
	stop()
	u.s.peer.Work.Go(func() {
		defer close(described)
		defer cancel()
		var info moq.TrackInfo
		if err == nil {
			info, err = u.readInfo(ctx, stream, kind, w)
		}
		if waited(); err == nil {
			err = w.SetInfo(info)
		}
		if err != nil {
			u.s.peer.CountTimeout(err)
			u.s.peer.Avoid(u.watchdog, err)
			u.s.breakOff(w, err)
		}
	})
	return described
}

// readInfo reads the answer to a request for a track's info, and gives w the properties in it.
func (u *upstream) readInfo(ctx context.Context, stream core.Stream, kind lite.BidiStream, w *moq.TrackWriter) (moq.TrackInfo, error) {
	defer context.AfterFunc(ctx, func() {
		stream.Reset(core.StreamCancelled)
		stream.Stop(core.StreamCancelled)
	})()
	r := bufio.NewReaderSize(countReads{stream, u.s, core.ClassTrackInfo}, 64)
	var body []byte
	var err error
	if kind == streamTrackAt {
		if err = readRefusal(r); err == nil {
			_, err = r.ReadByte() // answerInfo
		}
	}
	if err == nil {
		body, err = lite.ReadBody(r, u.s.v, nil)
	}
	if err == nil && kind != lite.StreamTrack {
		err = readTrackProperties(r, w)
	}
	if answers(err) {
		u.watchdog.Heard()
	}
	if err != nil {
		stream.Reset(core.StreamCancelled)
		stream.Stop(core.StreamCancelled)
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return moq.TrackInfo{}, fmt.Errorf("track info: %w", err)
	}
	stream.Close()
	u.s.peer.Work.Go(func() { awaitFIN(stream, r) })
	m, err := lite.DecodeTrackInfo(body, u.s.v)
	return moq.TrackInfo{Priority: m.Priority, MaxAge: m.MaxAge, Timescale: m.Timescale}, err
}

// awaitFIN reads the end of a stream after its last message, or stops the stream if that does not come. The transport keeps
// a stream until one of the two has happened, even if the FIN has arrived.
func awaitFIN(stream core.ReceiveStream, r io.ByteReader) {
	_ = stream.SetReadDeadline(time.Now().Add(halfCloseTime)) // if this fails, so does the read
	if _, err := r.ReadByte(); !errors.Is(err, io.EOF) {
		stream.Stop(core.StreamCancelled)
	}
}
