package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/eventfeed"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/token"
)

// eventTokenLife is the lifetime of the tokens with which the API publishes events. It renews them itself.
const eventTokenLife = 10 * time.Minute

// timedEventAPI has the handler that adds timed events to live streams.
type timedEventAPI struct {
	store     *store.Store
	docs      *agentdocs.Cache
	publisher *eventfeed.Publisher
	limited   func() // counts a refusal
}

// newEventPublisher connects the publisher of timed events to the fleet.
func (s *Server) newEventPublisher(signer signer) *eventfeed.Publisher {
	return eventfeed.New(eventfeed.Config{
		Store: s.store, Relays: s.eventRelays, Token: signer.signEvents, Dial: transport.DialConfig{TLS: s.pins.TLS()},
		Warn: func(stream string, err error) {
			s.warn(time.Now(), "events "+stream, "", "timed events not published", "stream", stream, "err", err)
		},
	})
}

// eventRelays returns the URLs at which the events of a stream are published.
func (s *Server) eventRelays(v store.Stream) (urls []string) {
	if len(s.cfg.EventRelays) > 0 {
		return s.cfg.EventRelays
	}
	for _, r := range s.tracker.Origins(v.Region).All {
		urls = append(urls, r.URL)
	}
	return urls
}

// signEvents returns a token that reads the broadcast with a stream's name, and publishes only its events.
func (s signer) signEvents(v store.Stream) (string, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return "", errNotReady
	}
	source, err := token.ParsePattern(v.Namespace)
	if err != nil {
		return "", err
	}
	beside, err := token.ParsePattern(sidepath.Events.Path(v.Namespace))
	if err != nil {
		return "", err
	}
	issued := now()
	return known.Signer(issued).Sign(token.Claims{
		Scope: token.Scope{Root: v.Scope, Subscribe: token.Patterns{source}, Publish: token.Patterns{beside}},
		ID:    tokenid.New(v.ID, tokenid.ForEvents(access.NewID(""))), Subject: "events",
		IssuedAt: issued, Expires: issued.Add(eventTokenLife),
	})
}

type timedEventRequest struct {
	ID   string `path:"id" maxLength:"200"`
	Body timedEventInput
}

type timedEventInput struct {
	Type       string          `json:"type" minLength:"1" maxLength:"64" doc:"what kind of event it is, such as bid or goal"`
	Value      json.RawMessage `json:"value,omitempty" doc:"any JSON of up to 4 KiB"`
	ID         string          `json:"id,omitempty" maxLength:"64" doc:"unique within the stream; default: a random one"`
	DurationMs int64           `json:"duration_ms,omitempty" minimum:"0" maximum:"86400000" doc:"how long it lasts"`
	TimeMs     *int64          `json:"time_ms,omitempty" minimum:"0" maximum:"4294967295000" doc:"its media time, from 10 s before the newest frame to an hour after it; default: that of the next frame"`
}

// timedEvent is where an event was placed.
type timedEvent struct {
	ID     string `json:"id"`
	TimeMs int64  `json:"time_ms" doc:"its time on the timestamps of the broadcast's frames"`
	Run    string `json:"run,omitempty" doc:"the publisher's run that the time belongs to, if its catalog names one"`
	Public bool   `json:"public" doc:"whether anonymous viewers get it. One that was posted to a private stream stays with those who have a ticket"`
}

type oneTimedEvent struct{ Body timedEvent }

func (s timedEventAPI) addEvent(ctx context.Context, in *timedEventRequest) (*oneTimedEvent, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	about(ctx, "streams", v.ID)
	known := s.docs.Snapshot()
	if known == nil {
		return nil, errNotReady
	}
	if known.IsSuspended(v.Scope) {
		return nil, problem(http.StatusForbidden, errSuspended.Error()).as(codeSuspended)
	}
	e := events.Event{
		ID: cmp.Or(in.Body.ID, access.NewID("te_")), Type: in.Body.Type, Value: in.Body.Value,
		Duration: time.Duration(in.Body.DurationMs) * time.Millisecond,
	}
	var at *time.Duration
	if in.Body.TimeMs != nil {
		at = new(time.Duration(*in.Body.TimeMs) * time.Millisecond)
	}
	out := new(oneTimedEvent)
	err = s.publisher.Send(ctx, v, e, at, func(placed store.TimedEvent) error {
		out.Body = timedEvent{ID: placed.ID, TimeMs: placed.Time.Milliseconds(), Run: placed.Run, Public: placed.Public}
		return promise(ctx, out)
	})
	if err != nil {
		return nil, s.refusal(err)
	}
	return out, nil
}

// refusal turns the reasons for which an event is refused into problems. Other errors are returned as they are.
func (s timedEventAPI) refusal(err error) error {
	later := func(p *Problem) *Problem {
		p.retry = 1
		return p
	}
	switch {
	case errors.Is(err, events.ErrInvalid):
		return problem(http.StatusBadRequest, err.Error())
	case errors.Is(err, events.ErrTooLarge):
		return problem(http.StatusRequestEntityTooLarge, err.Error())
	case errors.Is(err, events.ErrFull):
		s.limited()
		return problem(http.StatusConflict, events.ErrFull.Error()).as(codeLimit)
	case errors.Is(err, events.ErrRate):
		s.limited()
		return later(problem(http.StatusTooManyRequests, "too many events for this stream"))
	case errors.Is(err, eventfeed.ErrTooManyStreams):
		s.limited()
		return problem(http.StatusConflict, err.Error()).as(codeLimit)
	case errors.Is(err, eventfeed.ErrNotLive), errors.Is(err, eventfeed.ErrNoMedia):
		return problem(http.StatusConflict, err.Error()).as(codeNotLive)
	case errors.Is(err, eventfeed.ErrNoRelay):
		return later(problem(http.StatusServiceUnavailable, err.Error()))
	}
	return err
}
