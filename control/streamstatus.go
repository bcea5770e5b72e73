package control

import (
	"context"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// encoderMark begins the subject of a publisher's token that names its encoder, to tell it from the id of a key or a seat.
const encoderMark = "encoder:"

// encoderOf returns the stream key or the name that a publisher's token was made with; "" = neither.
func encoderOf(t store.Token) string { return strings.TrimPrefix(t.Subject, encoderMark) }

func showStatus(s onair.Status) apitypes.StreamStatus {
	return apitypes.StreamStatus{
		Stream: s.Stream, Namespace: s.Namespace, Live: s.Live, Since: s.Since.UTC().Truncate(time.Second), Encoder: s.Encoder,
		Viewers: s.Viewers, PeakViewers: s.Peak, PeakAt: s.PeakAt.UTC().Truncate(time.Second), Bitrate: showBitrate(s.Bitrate),
		RecordingMissing: s.Unrecorded,
	}
}

func showBitrate(bitrate int64) *int64 {
	if bitrate == onair.Unknown {
		return nil
	}
	return &bitrate
}

type oneStatus struct{ Body apitypes.StreamStatus }

func (s streamAPI) streamStatus(ctx context.Context, in *streamPath) (*oneStatus, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	saved, err := s.store.OnAir().Statuses(ctx, v.ID)
	if err != nil {
		return nil, err
	}
	status := saved[v.ID]
	status.Stream, status.Namespace = v.ID, v.Namespace
	out := showStatus(status)
	recorded, err := s.store.Inventory().Recorded(ctx, now(), s.addresses.services.States(time.Now()).Stopped(), v.ID)
	out.Recording = recorded[v.ID]
	return &oneStatus{out}, err
}

type audienceQuery struct {
	ID string `path:"id" maxLength:"200"`
	By string `query:"by" enum:"minute,hour" default:"minute" doc:"minutes of the last 24 hours, or hours of the last 31 days"`
}

type oneAudience struct{ Body apitypes.Audience }

func (s streamAPI) streamAudience(ctx context.Context, in *audienceQuery) (*oneAudience, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	step := onair.Minutes
	if in.By == "hour" {
		step = onair.Hours
	}
	points, err := s.store.OnAir().History(ctx, now(), v.ID, step)
	out := apitypes.Audience{Stream: v.ID, StepS: int64(step.Length.Seconds()), Points: make([]apitypes.AudiencePoint, len(points))}
	for i, p := range points {
		out.Points[i] = apitypes.AudiencePoint{Start: p.Start, Viewers: p.Viewers, Bitrate: showBitrate(p.Bitrate)}
	}
	return &oneAudience{out}, err
}
