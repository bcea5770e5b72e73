package quality

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// fleetOf returns what an ingest, an origin and two edges have measured in the minutes before a time.
func fleetOf(end time.Time, minutes int, edit func(*evidence.Sample)) (all []evidence.Series) {
	for _, node := range []string{"ingest", "origin", "edge1", "edge2"} {
		s, usual := origin(end, nil), fromPublisher
		switch node {
		case "ingest":
			s.Observer, s.Hop, usual.Upstream = evidence.Ingest, "", ""
			s.Encoder = &evidence.Encoder{Protocol: "rtmp", KeyIntervalS: 2, Tracks: []evidence.EncoderTrack{
				{Kind: "video", Codec: "avc1.64001f", Width: 1280, Height: 720, FrameRate: 30}, {Kind: "audio", Codec: "mp4a.40.2", SampleRate: 48000, Channels: 2},
			}}
		case "edge1", "edge2":
			s.Hop, usual.Upstream = s.Hop[:len(s.Hop)-1]+node[len("edge"):], s.Hop
		}
		s.Node, s.Samples = node, samples(end, minutes, time.Minute, usual, edit)
		all = append(all, s)
	}
	return all
}

// cpuTime returns how much the process has used; 0 = the system does not tell.
func cpuTime() time.Duration {
	activity, _ := proc.ReadActivity(os.Getpid()) // it is only logged
	return activity.CPU
}

// quickly asks a question, which in the long form has to be answered within a second.
func (r *rig) quickly(what string, ask func() error) {
	r.t.Helper()
	began, cpu := time.Now(), cpuTime()
	r.must(ask())
	took := time.Since(began)
	r.t.Logf("%-45s %4d ms, %4d ms of CPU", what, took.Milliseconds(), (cpuTime() - cpu).Milliseconds())
	if testtool.Long && took >= time.Second {
		r.t.Errorf("%s took %v", what, took)
	}
}

func (r *rig) storeBytes() int64 {
	_, err := r.db.Exec(`PRAGMA wal_checkpoint(TRUNCATE)`)
	r.must(err)
	info, err := os.Stat(r.at)
	r.must(err)
	return info.Size()
}

// TestAWeekOfSessions has 100,000 sessions a day on one stream in its long form, each with a player's reports. A tenth have a bad
// connection, and the encoder stalls once a day.
func TestAWeekOfSessions(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	perHour := 10
	if testtool.Long {
		perHour = 100_000/24 + 1
	}
	const hours = 7 * 24
	r, random := sqliteRig(t), rand.New(rand.NewPCG(1, 0))
	id, empty, cpu := r.stream("tn_a"), r.storeBytes(), cpuTime()
	var lossy int64
	var subject string
	for hour := range hours {
		var encoder func(*evidence.Sample)
		if hour%24 == 12 {
			encoder = stall
		}
		r.add(id, fleetOf(r.now, 60, encoder)...)
		for n := range perHour {
			end := r.now.Add(-time.Duration(random.Int64N(int64(time.Hour - finalAfter)))) // none expires before the last sweep
			subject = fmt.Sprintf("vw_public_%016x", random.Uint64())
			if n%10 == 0 {
				lossy++
				r.add(id, session(end, subject, loss), player(end, subject, stall))
			} else {
				r.add(id, session(end, subject, nil), player(end, subject, nil))
			}
		}
		r.wait(finalAfter)
		r.now = r.now.Add(time.Hour - finalAfter)
	}
	r.now = r.now.Add(-time.Hour)
	sessions := int64(hours * perHour)
	t.Logf("%d sessions: %d bytes and %v of CPU each", sessions, (r.storeBytes()-empty)/sessions, (cpuTime()-cpu)/time.Duration(sessions))

	firstDay := r.last(Keep)
	firstDay.To = firstDay.From.Add(24 * time.Hour)
	week, err := r.reader.Stream(t.Context(), id, r.last(Keep))
	r.must(err)
	if week.Viewers.Total != sessions || week.Viewers.Faults[apitypes.PlaceConnection] < lossy*99/100 || len(week.Findings) != 7 {
		t.Errorf("the week has %+v and %d findings, want %d with %d bad connections, and 7", week.Viewers, len(week.Findings), sessions, lossy)
	}
	for period, q := range map[string]diagnosis.Question{"the last minute": r.last(Present), "the week": r.last(Keep), "the first day": firstDay} {
		r.quickly("stream, "+period, func() error { _, err := r.reader.Stream(t.Context(), id, q); return err })
		r.quickly("viewer, "+period, func() error { _, err := r.reader.Viewer(t.Context(), id, subject, q); return err })
		r.quickly("page of viewers, "+period, func() error { _, _, err := r.reader.Viewers(t.Context(), id, q, Filter{}); return err })
		r.quickly("search without a match, "+period, func() error {
			_, _, err := r.reader.Viewers(t.Context(), id, q, Filter{Prefix: "VW_PUBLIC_X"})
			return err
		})
		r.quickly("page of faulty viewers, "+period, func() error {
			_, _, err := r.reader.Viewers(t.Context(), id, q, Filter{Faulty: true})
			return err
		})
	}
}

// TestManyLiveStreams has 1,000 streams in its long form, each at an ingest and three relays, late in an hour when their rows are longest.
func TestManyLiveStreams(t *testing.T) {
	streams := 20
	if testtool.Long {
		streams = 1000
	}
	r := sqliteRig(t)
	r.now = epoch.Add(58 * time.Minute)
	for range streams {
		r.stream("tn_a")
	}
	empty := r.storeBytes()
	for id := range r.scopes {
		r.add(id, fleetOf(r.now, 58, nil)...)
	}
	r.flush()
	r.now = r.now.Add(time.Minute)
	cpu := cpuTime()
	for id := range r.scopes {
		r.add(id, fleetOf(r.now, 1, nil)...)
	}
	r.flush()
	t.Logf("%d streams: %v of CPU to save an upload about each, and %d bytes a stream and hour", streams, cpuTime()-cpu, (r.storeBytes()-empty)/int64(streams))
	r.quickly("health of all", func() error {
		health, err := r.reader.Health(t.Context(), r.now)
		if err == nil && len(health) != streams {
			err = fmt.Errorf("%d streams have an answer", len(health))
		}
		return err
	})
}
