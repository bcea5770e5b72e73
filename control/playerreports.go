package control

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/token"
)

// reportsPath returns where the players of a stream report. It has the token for players that take nothing but a URL.
func reportsPath(stream, jwt string) string {
	path := "/v1/play/" + stream + "/reports"
	if jwt == "" {
		return path
	}
	return path + "?jwt=" + jwt
}

var reportsRefused = refusals{
	"401": "The token is not one of this stream's viewers, or there is none and the stream's HLS is not public",
	"410": "The token is closed: stop reporting",
	"429": "The viewer, its address or its account reports too much: send the same again later",
}

// errNoViewer does not say whether the stream exists.
var errNoViewer = problem(http.StatusUnauthorized, "this takes the token of one of the stream's viewers")

// reporter finds out whose player reports, without the store. Reports have a rate limit of their own, so that they leave that of
// an address to its seats and renewals.
func (s gate) reporter(r *http.Request) (c caller, err error) {
	c.player = cmcd.Sender{Stream: r.PathValue("id"), Address: s.proxies.Client(r)}
	if !s.reports.Allow(c.player.Address, time.Now()) {
		s.limitedCalls.Inc()
		return c, errTooMany
	}
	jwt := bearer(r)
	if jwt == "" {
		jwt = queryparam.Get(r.URL.RawQuery, "jwt")
	}
	if jwt == "" {
		c.player.Scope, err = s.ownerOfPublic(c.player.Stream)
		return c, err
	}
	holder, err := s.tokenHolder(jwt, false)
	if errors.Is(err, access.ErrDenied) || err == nil && tokenid.Stream(holder.tokenID) != c.player.Stream {
		return c, errNoViewer
	}
	c.player.Scope, c.player.Token, c.player.Subject = holder.scope, holder.tokenID, holder.claims.Subject
	return c, err
}

// ownerOfPublic returns the account of a stream that can be watched without a token.
func (s gate) ownerOfPublic(stream string) (scope string, err error) {
	known := s.docs.Snapshot()
	if known == nil {
		return "", errNotReady
	}
	v, exists := known.StreamByID(stream)
	if !exists || known.PublicStreams()[token.Join(v.Scope, v.Namespace)] != stream {
		return "", errNoViewer
	}
	if known.IsSuspended(v.Scope) {
		return "", errSuspended
	}
	return v.Scope, nil
}

// collectInto gives the API its collector of players' reports.
func (s *playbackAPI) collectInto(recorder *quality.Recorder, callsPerAddress float64) {
	const sessionShare = 0.1 // of an address's calls
	s.collector = cmcd.NewCollector(cmcd.Config{
		Record: func(now time.Time, scope, stream string, series evidence.Series) {
			recorder.Add(now, scope, stream, series) // it counts what it refuses
		},
		Tally:              s.tally,
		SessionsPerAddress: callsPerAddress * sessionShare,
	})
}

// tally adds a player's report to the figures of its relay's region; false = no relay lists its token.
func (s *playbackAPI) tally(_ time.Time, from cmcd.Sender, v playback.Report) bool {
	places := s.tracker.Places(from.Token)
	if len(places) == 0 {
		return false
	}
	v.Node = places[0]
	s.notePlayback(from, v)
	return true
}

type playerReports struct {
	ID      string `path:"id" maxLength:"200"`
	JWT     string `query:"jwt" doc:"the viewer's token, for players that cannot set a header"`
	RawBody []byte `contentType:"application/cmcd"`
}

func (s playbackAPI) addReports(ctx context.Context, in *playerReports) (*struct{}, error) {
	reports, err := cmcd.Parse(in.RawBody)
	if err != nil {
		return nil, problem(http.StatusBadRequest, "the body is not CMCD version 2 in event mode: "+err.Error())
	}
	if err := s.collector.Add(time.Now(), callerOf(ctx).player, reports); err != nil {
		s.limited.Inc()
		refusal := problem(http.StatusTooManyRequests, err.Error())
		refusal.retry = 10
		return nil, refusal
	}
	return nil, nil
}

// followPlayers lets time pass for the collector. At the end it hands the recorder what only the collector knows.
func (s playbackAPI) followPlayers(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			s.collector.Flush(time.Now())
			return nil
		case <-tick.C:
			s.collector.Advance(time.Now())
		}
	}
}
