package services

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// DownAfter is how long a service may be silent, unready or behind before it is down. A restart takes less.
const DownAfter = 10 * time.Second

// entry is a service with its recent past.
type entry struct {
	Record
	heard        time.Time // by this instance's clock
	recalled     bool      // the report is from before this instance started
	unready      time.Time // since when; zero = it is ready
	scope, rules lag
}

func (e *entry) hear(now time.Time, r Record) {
	e.Record, e.heard, e.recalled = r, now, false
	if e.unready = cmp.Or(e.unready, now); r.Unready == "" {
		e.unready = time.Time{}
	}
}

func (e *entry) silent(now time.Time) bool { return now.Sub(e.heard) >= DownAfter }

// lag follows one revision of a service. In a busy fleet a service is always a little behind, so only a standstill counts.
type lag struct {
	has   uint64
	since time.Time // zero = it has the newest
}

func (l *lag) compare(now time.Time, has *uint64, newest uint64) {
	switch {
	case has == nil || *has == newest:
		*l = lag{}
	case l.since.IsZero() || *has != l.has:
		*l = lag{*has, now}
	}
}

// State is a service at one moment.
type State struct {
	Record
	Status fleet.NodeStatus
	Reason fleet.Reason // "" = it is up, or has not reported since the start
	Silent bool
	// Presumed says that it has not reported since the start, but was ready less than DownAfter ago.
	Presumed bool
}

// States are the services of a fleet.
type States []State

func (e *entry) state(now time.Time) State {
	overdue := func(since time.Time) bool { return !since.IsZero() && e.heard.Sub(since) >= DownAfter }
	s := State{Record: e.Record, Status: fleet.Down, Silent: e.silent(now)}
	switch {
	case s.Silent && now.Sub(e.Refused) < DownAfter:
		s.Reason = fleet.ServiceKeyRefused
	case s.Silent:
		s.Reason = fleet.ServiceSilent
	case e.recalled:
		s.Status, s.Presumed = fleet.Unknown, e.Unready == "" && now.Sub(e.Seen) < DownAfter
	case overdue(e.unready):
		s.Reason = fleet.ServiceUnready
	case overdue(e.scope.since), overdue(e.rules.since):
		s.Reason = fleet.ServiceStale
	case e.Unready != "":
		s.Status, s.Reason = fleet.Unknown, fleet.ServiceUnready
	default:
		s.Status = fleet.Up
	}
	return s
}

// Running counts the services of a kind that are not down.
func (all States) Running(kind string) (n int) {
	for _, s := range all {
		if s.Kind == kind && s.Status != fleet.Down {
			n++
		}
	}
	return n
}

// Rows returns the services as operators see them. file may be nil.
func (all States) Rows(now time.Time, file *fleet.File) (rows []fleet.Service) {
	for _, s := range all {
		row := fleet.Service{
			ID: s.ID, Kind: s.Kind, Region: s.Region, URLs: s.URLs, Version: s.Version, Status: s.Status, Reason: string(s.Reason),
			Warning: RegionWarning(file, s.Region), LastSeen: int(max(now.Sub(s.Seen), 0) / time.Second),
		}
		if s.Reason == fleet.ServiceUnready {
			row.Reason += ": " + s.Unready
		}
		if !s.Silent {
			row.SendMbps = math.Round(s.SendMbps*1000) / 1000
		}
		if s.Full && !s.Silent {
			row.Warning = cmp.Or(row.Warning, "it is full, and takes no more broadcasts")
		}
		rows = append(rows, row)
	}
	return rows
}

// RegionWarning returns a warning if the fleet, which may be nil, lacks the region of a service.
func RegionWarning(file *fleet.File, region string) string {
	if file == nil || region == "" || slices.ContainsFunc(file.Regions, func(r fleet.Region) bool { return r.ID == region }) {
		return ""
	}
	return fmt.Sprintf("member.region is %q, which is not a region of the fleet", region)
}

// Bitrates returns what ingests receive in whole kbit/s, as bits per second by path.
func (all States) Bitrates() map[string]int64 {
	rates := make(map[string]int64)
	for _, s := range all {
		if !s.Silent {
			for path, rate := range s.Bitrates {
				rates[path] = max(rates[path], rate/1000*1000)
			}
		}
	}
	return rates
}

// Viewers returns those of the HLS servers by stream, and those without a token by account. Both are nil without such a server.
func (all States) Viewers() (byStream, seatless map[string]int64) {
	for _, s := range all {
		if s.Kind != apitypes.HLSService || s.Silent {
			continue
		}
		if byStream == nil {
			byStream, seatless = make(map[string]int64), make(map[string]int64)
		}
		for stream, n := range s.Viewers {
			byStream[stream] += n
		}
		for scope, n := range s.Seatless {
			seatless[scope] += n
		}
	}
	return byStream, seatless
}

// Stopped returns the ids of the archives that are known not to record, whatever they have reported before.
func (all States) Stopped() map[string]bool {
	stopped := make(map[string]bool)
	for _, s := range all {
		if s.Archive != "" {
			was, seen := stopped[s.Archive] // under an earlier member.id
			stopped[s.Archive] = (was || !seen) && s.Status == fleet.Down && s.Reason != fleet.ServiceStale
		}
	}
	return stopped
}
