package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq"
)

// listData publishes a version of the catalog of the run "r1" with data tracks, and with or without its video.
func (p *publisher) listData(version uint64, video bool, dataTracks string) {
	doc := `{"run":"r1","dataTracks":` + dataTracks
	if video {
		doc += `,"video":{"renditions":{"data":{"codec":"x"}}}`
	}
	check(p.t, p.catalog.WriteGroup(version, moq.Frame{Payload: []byte(doc + "}")}))
	synctest.Wait()
}

func (p *publisher) now() time.Duration { return time.Duration(p.next) * time.Second / framesInGroup }

// dataTrack creates a track, and returns a function that writes a message to it as a group.
func (p *publisher) dataTrack(name string) (w *moq.TrackWriter, send func(text string)) {
	w, err := p.broadcast.Create(name, events.TrackInfo)
	check(p.t, err)
	var group uint64
	return w, func(text string) {
		check(p.t, w.WriteGroup(group, moq.Frame{Timestamp: uint64(p.now().Microseconds()), Payload: []byte(text)}))
		group++
	}
}

// newest returns the newest frame of a track of a replay.
func (r *rig) newest(path, track string) []byte {
	r.t.Helper()
	frames, _ := r.watch(r.replay(path), track)
	time.Sleep(3 * time.Second) // a reader waits 1 s for groups before its first, and again if that expires meanwhile
	all := frames()
	if len(all) == 0 {
		r.t.Fatalf("%s has nothing of the track %s", path, track)
	}
	return all[len(all)-1].Payload
}

// rewind reads a data track as the manual says, and returns the time and the content of each frame.
func (r *rig) rewind(path, track string) (all []string) {
	r.t.Helper()
	entry := catalog.Fields(catalog.Fields(r.newest(path, "catalog.json"))["dataTracks"])[track]
	var records [][3]json.RawMessage
	check(r.t, json.Unmarshal(r.newest(path, catalog.Get[string](catalog.Fields(entry), "timeline")), &records))
	for _, record := range records {
		var place [2]uint64
		check(r.t, json.Unmarshal(record[1], &place))
		for _, f := range r.fetch(path, track, place[0]) {
			all = append(all, fmt.Sprintf("%s %s", record[0], f.Payload))
		}
	}
	return all
}

func expectList(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func onlyListedTracks(c *conf.Config) { c.Record.Tracks = nil }

// Data tracks are recorded and replayed if they are listed late, are removed, stay silent or never end.
func TestDataTracks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, onlyListedTracks)
		p := r.publish("cam", "a", "r1")
		p.send(3 * time.Second)
		bids, bid := p.dataTrack("bids")
		_, note := p.dataTrack("notes")
		p.dataTrack("silent")
		bid("one")
		bid("two")
		p.listData(1, true, `{"bids":{},"notes":{"eventType":"x"},"silent":{}}`)
		p.send(2 * time.Second)
		bid("three")
		note("[]")
		bids.Finish()
		p.listData(2, true, `{"notes":{"eventType":"x"},"silent":{}}`)
		p.send(40 * time.Second)
		note("[]") // after the last frame
		p.listData(3, false, `{"silent":{}}`)
		p.end()
		time.Sleep(6 * time.Second)
		run := r.only()
		if run.Live || run.From != 0 || run.To != 44.75 {
			t.Errorf("6 s after its end, the run is %+v", run)
		}
		r.expectWhole(run.Path, p)
		expectList(t, "bids", r.rewind(run.Path, "bids"), "3000 one", "3000 two", "5000 three")
		docs := catalog.Documents{Hang: r.newest(run.Path, "catalog.json")}
		want := []catalog.DataTrack{{Name: "bids"}, {Name: "notes", EventType: "x"}, {Name: "silent"}}
		if !slices.Equal(docs.DataTracks(), want) || len(docs.Renditions()) != 1 {
			t.Errorf("the catalog is %s", docs.Hang)
		}
	})
}

// apiPublisher publishes events as the control API does.
type apiPublisher struct {
	*events.Writer
	source *publisher
	stop   func()
}

func (r *rig) publishEvents(source *publisher) *apiPublisher {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	track, err := b.Create(events.Track, events.TrackInfo)
	check(r.t, err)
	announcement := r.origin.Publish(sidepath.Events.Path("cam"), b)
	return &apiPublisher{events.NewWriter(track, events.EventType, 0), source, func() {
		synctest.Wait()
		announcement.Withdraw()
		b.Close(moq.ErrClosed)
	}}
}

func (a *apiPublisher) send(id, run string) {
	record, err := events.Event{ID: id, Type: "bid", Run: run}.Record(a.source.now())
	check(a.source.t, err)
	check(a.source.t, a.Write(a.source.now(), record))
	check(a.source.t, a.EndGroup())
}

// apiEvents returns the time of each recorded group of the API's events, and their ids.
func (r *rig) apiEvents(path string) (groups []string) {
	for _, line := range r.rewind(path, events.APITrack) {
		at, object, _ := strings.Cut(line, " ")
		records, _, err := events.Parse([]byte(object))
		check(r.t, err)
		for _, record := range records {
			e, _ := record.Event()
			at += " " + e.ID
		}
		groups = append(groups, at)
	}
	return groups
}

// The events of the API are stored with their run, once, across replacements of their publisher and a crash of the
// archive.
func TestAPIEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, onlyListedTracks, func(c *conf.Config) { c.Retention.Age = 5 * time.Minute })
		p := r.publish("cam", "a", "r1")
		msf, err := p.broadcast.Create("catalog", moq.TrackInfo{Timescale: 1000})
		check(t, err)
		check(t, msf.WriteGroup(0, moq.Frame{Payload: []byte(`{"tracks":[{"name":"data","role":"video"}]}`)}))
		p.send(2 * time.Second)
		api := r.publishEvents(p)
		api.send("stale", "r0")
		api.send("a", "r1")
		p.send(2 * time.Second)
		api.stop()
		api = r.publishEvents(p)
		api.send("a", "r1")
		api.send("b", "r1")
		p.send(2 * time.Second)
		r.kill()
		api.send("c", "r1")
		p.send(15 * time.Second)
		api.send("d", "r1")
		r.start()
		p.send(5 * time.Second)
		p.end()
		time.Sleep(200 * time.Millisecond) // by which another instance of the API publishes later
		api.send("last", "r1")
		time.Sleep(time.Second)
		api.send("late", "r1")
		run := r.only()
		if run.Live {
			t.Error("the events of the API keep the run open")
		}
		expectList(t, "groups", r.apiEvents(run.Path), "2000 a", "4000 a b", "6000 a b c", "21000 d", "26000 d last")
		want := []catalog.DataTrack{{Name: events.APITrack, EventType: events.EventType}}
		both := []catalog.Documents{{Hang: r.newest(run.Path, "catalog.json")}, {MSF: r.newest(run.Path, "catalog")}}
		for _, docs := range both {
			if !slices.Equal(docs.DataTracks(), want) {
				t.Errorf("the catalog is %s%s", docs.Hang, docs.MSF)
			}
		}
		if time.Sleep(10 * time.Minute); len(r.recordings()) > 0 {
			t.Errorf("retention leaves %+v", r.recordings())
		}
	})
}

// What was sent before a run was deleted does not return with the next one, and nothing that follows is left out.
func TestEventsAfterDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, onlyListedTracks)
		p := r.publish("cam", "a", "r1")
		api := r.publishEvents(p)
		_, early := p.dataTrack("early")
		_, late := p.dataTrack("late")
		p.listData(1, true, `{"early":{}}`)
		api.send("deleted", "r1")
		p.send(15 * time.Second)
		check(t, r.deleteRuns(t.Context(), r.store.All(), "anna"))
		p.send(5 * time.Second)
		api.send("kept", "r1")
		for _, text := range []string{"one", "two"} {
			early(text)
			late(text)
			time.Sleep(10 * time.Millisecond)
		}
		p.listData(2, true, `{"early":{},"late":{}}`)
		p.send(2 * time.Second)
		path := r.only().Path
		expectList(t, "groups", r.apiEvents(path), "20000 kept")
		expectList(t, "early", r.rewind(path, "early"), "20000 one", "20000 two")
		expectList(t, "late", r.rewind(path, "late"), "20000 one", "20000 two")
	})
}

// A burst of the API's events shares a group, so that those which still apply are not stored again for each.
func TestBurstOfAPIEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, onlyListedTracks)
		p := r.publish("cam", "a", "r1")
		p.send(2 * time.Second)
		api := r.publishEvents(p)
		api.send("a", "r1")
		p.send(2500 * time.Millisecond)
		for _, id := range []string{"b", "c", "d"} {
			api.send(id, "r1")
		}
		synctest.Wait()
		r.kill() // while the group is open
		r.start()
		p.send(5 * time.Second)
		expectList(t, "objects", r.apiEvents(r.only().Path), "2000 a", "4500 a b", "4500 c", "4500 d")
	})
}

// A run that begins after its stream was made public is open to anybody, so it has no event from before. An earlier one has all.
func TestPublicRunHasNoPrivateEvents(t *testing.T) {
	for _, rehearsalDeleted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, onlyListedTracks)
			open := func(at time.Time) {
				r.told(map[string]apitypes.Owner{"cam": {ID: "st_1", Record: true, Opened: at}}, nil)
			}
			open(time.Time{})
			p := r.publish("cam", "a", "r1")
			api := r.publishEvents(p)
			track, _ := p.dataTrack(events.Track)
			own := events.NewWriter(track, events.EventType, 0)
			p.listData(1, true, `{"events":{"eventType":"`+events.EventType+`"}}`)
			send := func(id string, public bool) {
				p.send(2 * time.Second)
				for _, w := range []*events.Writer{api.Writer, own} {
					record, err := events.Event{ID: id, Type: "bid", Run: "r1", Duration: time.Hour, Public: public && w != own}.Record(p.now())
					check(t, err)
					check(t, cmp.Or(w.Write(p.now(), record), w.EndGroup()))
				}
				p.send(2 * time.Second)
			}
			send("rehearsal", false)
			open(time.Now())
			send("welcome", true)
			if rehearsalDeleted {
				check(t, r.deleteRuns(t.Context(), r.store.All(), "anna"))
			}
			send("goal", true)
			for _, track := range []string{events.APITrack, events.Track} {
				stored := strings.Join(r.rewind(r.only().Path, track), "")
				for id, want := range map[string]bool{"rehearsal": !rehearsalDeleted, "welcome": true, "goal": true} {
					if got := strings.Contains(stored, id); got != want {
						t.Errorf("the first run is deleted: %t; %s has %s: %t", rehearsalDeleted, track, id, got)
					}
				}
			}
		})
	}
}
