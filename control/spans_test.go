package control

import (
	"bytes"
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// grant decides about a token as a relay does that has the newest scope file. A refusal gives the zero value.
func (i *instance) grant(jwt string) auth.Grant {
	i.t.Helper()
	i.s.docs.RefreshNow(i.t.Context())
	file, err := token.ParseScopeFile(i.s.docs.Snapshot().ScopeFileContent())
	if err != nil {
		i.t.Fatal(err)
	}
	relay, err := auth.New(auth.Config{ScopeFile: func() *token.ScopeFile { return file }, BesideRelay: true})
	if err != nil {
		i.t.Fatal(err)
	}
	g, _ := relay.Authorize(i.t.Context(), time.Now(), auth.Request{Token: jwt})
	return g
}

func (i *instance) accepted(jwt string) bool { return i.grant(jwt).Scope != "" }

// fakeArchive reports runs and keeps withdrawals as an archive does.
type fakeArchive struct {
	seq  int64
	kept apitypes.WithdrawalReport
}

func (a *fakeArchive) report(i *instance, runs ...apitypes.ReportedRun) {
	i.t.Helper()
	for range 2 { // a restored store asks for a new epoch first
		orders, err := takeInventory(i.t.Context(), i.s.store, i.s.log, "one", apitypes.ArchiveReport{Epoch: "e", Seq: a.seq, Now: now(), Runs: runs, Withdrawals: &a.kept})
		if err != nil {
			i.t.Fatal(err)
		}
		a.seq = orders.Seq
		if a.seq == 0 {
			a.kept.After = 0
			continue
		}
		news := orders.Withdrawals
		a.kept = apitypes.WithdrawalReport{Store: news.Store, Kept: append(a.kept.Kept, news.Added...), After: news.After, Synced: cmp.Or(news.Synced, a.kept.Synced)}
		break
	}
	i.s.docs.RefreshNow(i.t.Context())
}

// airedRun returns a run of a show, with its last frame at a time; zero = it is live.
func airedRun(broadcast, run, show string, last time.Time) apitypes.ReportedRun {
	live := last.IsZero()
	last = cmp.Or(last, now())
	return apitypes.ReportedRun{
		RunSummary: apitypes.RunSummary{ID: replay.RecordingID(broadcast, run), Broadcast: broadcast, Run: run, Live: live, First: last, Last: last, Bytes: 1},
		Started:    now(), Timelines: []apitypes.TimelinePart{{Name: show, Open: live, First: last, Last: last, DurationMs: 1}},
	}
}

func TestTicketRewindsOnlyTheShowsOfItsTime(t *testing.T) {
	i, archive := start(t, settings(t)), new(fakeArchive)
	scope, key := i.account()
	stream, cam := i.stream(key, `{"namespace":"cam","record":true,"rewind":true}`), scope+"/cam"
	archive.report(i, airedRun(cam, "night", "a", now().Add(-time.Hour)), airedRun(cam, "main", "b", now().Add(-time.Minute)), airedRun(cam, "standby", "b", time.Time{}))
	expect := func(who string, d Descriptor, want string) {
		t.Helper()
		got, g := "", i.grant(d.Token)
		for _, run := range []string{"night", "main", "standby", "next"} {
			if g.MaySubscribe(replay.Path(cam, run)) {
				got += " " + run
			}
		}
		if got != want {
			t.Errorf("%s rewinds%s, want%s", who, got, want)
		}
	}
	guest := i.issue("viewer", key, stream, `,"ttl_s":3600`)
	expect("a guest", guest, " main standby")
	buyer := i.issue("viewer", key, stream, fmt.Sprintf(`,"recordings":%q`, replay.TimelineID(cam, "a")))
	expect("the buyer of a show", i.renewed(buyer), " night main standby")
	expect("the buyer of all", i.renewed(i.issue("viewer", key, stream, `,"recordings":"all"`)), " night main standby next")
	i.call("POST", "/v1/tokens/viewer", key, fmt.Sprintf(`{"stream":%q,"recordings":"tl_none"}`, stream)).want(400)

	ended := now()
	archive.report(i, airedRun(cam, "standby", "b", ended))
	eventually(t, "the next second has begun", func() bool { return time.Now().Unix() > ended.Unix() })
	archive.report(i, airedRun(cam, "next", "c", time.Time{}))
	expect("the guest, after a renewal", i.renewed(guest), " main standby next")
	expect("a later guest", i.issue("viewer", key, stream, ""), " next")

	i.call("PATCH", "/v1/streams/"+stream, key, `{"rewind":false}`).want(200)
	expect("the guest, once rewind is off", guest, "")
	expect("the buyer, once rewind is off", buyer, " night")
}

func TestAnonymousSpanBeginsWhenTheStreamOpens(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","public":true}`)
	since := func(d Descriptor) time.Time { return i.grant(d.Token).Credential().GroupsSince("video") }
	admit := func() Descriptor {
		return read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200))
	}
	if at := since(admit()); !at.IsZero() {
		t.Errorf("a stream that has always been public is so since %v", at)
	}
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":false}`).want(200)
	private := time.Now()
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":true}`).want(200)
	first := admit()
	if at := since(first); !at.After(private) || !since(i.renewed(first)).Equal(at) || !publicRules(i.s.docs.Snapshot()).Since[scope+"/cam"].Equal(at) {
		t.Errorf("the stream was private at %v, and is public since %v", private, at)
	}
	if at := since(i.issue("viewer", key, stream, "")); !at.IsZero() {
		t.Errorf("a ticket gets live media since %v", at)
	}
}

func TestLimitedSeatsAreForOneViewer(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	ticket := i.issue("viewer", key, stream, `,"ttl_s":604800`)
	for _, step := range []struct {
		path, change string
		want         bool
	}{
		{"streams/" + stream, `{"seats":1}`, true},
		{"streams/" + stream, `{"shared_seats":true}`, false},
		{"accounts/" + scope, `{"max_viewers":500}`, true},
		{"accounts/" + scope, `{"shared_seats":true}`, false},
		{"streams/" + stream, `{"one_viewer_per_seat":true}`, true},
	} {
		i.call("PATCH", "/v1/"+step.path, testOperator, step.change).want(200)
		if g := i.grant(ticket.Token); (g.Credential().Seat(g.ScopeFile()) != "") != step.want {
			t.Errorf("after %s of %s, the ticket in use is for one viewer: %t", step.change, step.path, !step.want)
		}
	}
}

func TestTicketOutlastsItsSeat(t *testing.T) {
	i := start(t, settings(t))
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","seats":1}`)
	leave := func(d Descriptor) {
		t.Helper()
		if _, err := i.s.store.EndAllAbsent(t.Context(), now().Add(store.Absence), []string{d.TokenID}, func(string) bool { return false }); err != nil {
			t.Fatal(err)
		}
	}
	early := i.issue("viewer", key, stream, `,"ttl_s":86400`)
	leave(early)
	other := i.issue("viewer", key, stream, `,"ttl_s":86400`) // in the free seat
	if !i.accepted(early.Token) {
		t.Error("relays refuse the ticket of a buyer who has left")
	}
	i.call("POST", "/v1/tokens/refresh", early.Token, "").wantCode(503, codeSeatsTaken)
	leave(other)
	i.call("POST", "/v1/tokens/viewer", key, fmt.Sprintf(`{"stream":%q}`, stream)).want(202) // the returning buyer is first
	if back := i.renewed(early); back.TokenID != early.TokenID {
		t.Errorf("the ticket returns as %s", back.TokenID)
	}

	agent := heartbeat.Beat{Node: "n", Instance: "a", Live: &heartbeat.Live{Added: []string{early.TokenID, other.TokenID}}}
	eventually(t, "a ticket that goes straight to a relay, and finds no seat, is sent away", func() bool {
		agent.Seq++
		closing := i.beat(agent).Close
		if slices.Contains(closing, early.TokenID) {
			t.Fatal("the viewer who has the seat is sent away")
		}
		return slices.Contains(closing, other.TokenID)
	})
	i.call("DELETE", "/v1/tokens/"+other.TokenID, key, "").want(204)
	i.call("POST", "/v1/tokens/refresh", other.Token, "").want(410)
}

func TestClipEndsWhereItsShowStood(t *testing.T) {
	i, archive := start(t, settings(t)), new(fakeArchive)
	scope, key := i.account()
	stream, cam := i.stream(key, `{"namespace":"cam","public":true}`), scope+"/cam"
	archive.report(i, airedRun(cam, "old", "a", now()), airedRun(cam, "live", "b", time.Time{}))
	i.reportArchiveAddress()
	clip := func(run, body string) (jwt, to string) {
		u, _ := url.Parse(read[apitypes.Clip](i.call("POST", "/v1/recordings/"+replay.RecordingID(cam, run)+"/clip", key, body).want(200)).URL)
		return u.Query().Get("jwt"), u.Query().Get("to")
	}
	fixed, to := clip("live", "")
	if end, err := time.Parse(time.RFC3339, to); err != nil || end.After(time.Now()) {
		t.Errorf("the clip of a live show ends at %q", to)
	}
	following, _ := clip("live", `{"follow":true}`)
	ahead, _ := clip("live", `{"to":"2h"}`)
	whole, _ := clip("old", "")
	expect := func(when string, want ...bool) {
		t.Helper()
		if got := []bool{i.accepted(fixed), i.accepted(following), i.accepted(ahead), i.accepted(whole)}; !slices.Equal(got, want) {
			t.Errorf("%s, the fixed, the following, the future and the ended clip work: %v, want %v", when, got, want)
		}
	}
	expect("at first", true, true, true, true)
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":false}`).want(200)
	expect("in private", true, false, false, true)
	archive.report(i, airedRun(cam, "old", "a", time.Time{}))
	expect("once the ended run has returned", true, false, false, false)
	i.call("DELETE", "/v1/streams/"+stream+"?recordings=keep", key, "").want(204)
	expect("without the stream", false, false, false, false)
}

func TestWithdrawnKeyTakesWhatItIssued(t *testing.T) {
	i := start(t, settings(t))
	scope, first := i.account()
	stream := i.stream(first, `{"namespace":"cam"}`)
	kept := i.issue("viewer", first, stream, "")
	for query, want := range map[string]bool{"": false, "?keep_issued=true": true} {
		made := read[struct{ ID, Key string }](i.call("POST", "/v1/accounts/"+scope+"/keys", testOperator, "").want(201))
		viewer := i.renewed(i.issue("viewer", made.Key, stream, ""))
		publisher := i.issue("publisher", made.Key, stream, fmt.Sprintf(`,"ends_at":%d`, time.Now().Unix()+1e7))
		encoder := read[struct{ Key string }](i.call("POST", "/v1/streams/"+stream+"/keys", made.Key, "").want(201)).Key
		encoding := read[Descriptor](i.call("POST", "/v1/tokens/ingest", encoder, "").want(200))
		i.call("DELETE", "/v1/accounts/"+scope+"/keys/"+made.ID+query, testOperator, "").want(204)
		for name, d := range map[string]Descriptor{"viewer": viewer, "publisher": publisher, "encoder": encoding} {
			if renews := i.call("POST", "/v1/tokens/refresh", d.Token, "").status == 200; i.accepted(d.Token) != want || renews != want {
				t.Errorf("after DELETE%s, the %s renews: %t, want %t at relays too", query, name, renews, want)
			}
		}
		if works := i.call("POST", "/v1/tokens/ingest", encoder, "").status == 200; works != want || !i.accepted(kept.Token) {
			t.Errorf("after DELETE%s, the stream key works: %t; want %t, and the other key's ticket", query, works, want)
		}
	}
}

func TestClosedTokensBeyondTheListStayClosed(t *testing.T) {
	cfg := settings(t)
	cfg.Account.ClosedTokens = 2
	i := start(t, cfg)
	_, key := i.account()
	stream := i.stream(key, `{"namespace":"cam","public":true}`)
	var all []Descriptor
	for range 5 {
		all = append(all, i.issue("viewer", key, stream, ""), read[Descriptor](i.call("POST", "/v1/play/"+stream+"/admit", "", "").want(200)))
	}
	i.call("DELETE", "/v1/streams/"+stream+"/viewers", key, "").want(204)
	i.call("PATCH", "/v1/streams/"+stream, key, `{"public":false}`).want(200)
	for _, d := range all {
		if i.accepted(d.Token) {
			t.Errorf("relays accept %s", d.TokenID)
		}
	}
}

func TestRestoreOpensNothing(t *testing.T) {
	cfg := settings(t)
	i, archive := start(t, cfg), new(fakeArchive)
	scope, key := i.account()
	closing := read[Stream](i.call("POST", "/v1/streams", key, `{"namespace":"cam","public":true,"rewind":true,"with_key":true}`).want(201))
	staying, cam := i.stream(key, `{"namespace":"other","public":true}`), scope+"/cam"
	archive.report(i, airedRun(cam, "public", "a", now()))
	stale := *archive
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	anonymous := read[Descriptor](i.call("POST", "/v1/play/"+closing.ID+"/admit", "", "").want(200))
	kicked := i.issue("viewer", key, staying, "")
	i.call("DELETE", "/v1/tokens/"+kicked.TokenID, key, "").want(204)
	i.call("PATCH", "/v1/streams/"+closing.ID, key, `{"public":false}`).want(200)
	i.call("DELETE", "/v1/streams/"+closing.ID+"/keys/"+closing.KeyID, key, "").want(204)
	private := airedRun(cam, "private", "b", now())
	archive.report(i, private)
	i.stop()

	public := func(stream string) bool { return i.call("POST", "/v1/play/"+stream+"/admit", "", "").status == 200 }
	for name, a := range map[string]*fakeArchive{"complete": archive, "older than the backup": &stale, "lost": {}} {
		cfg.Store = restored(t, backup.Bytes())
		i = start(t, cfg)
		if public(closing.ID) || public(staying) {
			t.Errorf("%s: a stream is public before the archive has reported", name)
		}
		a.report(i, private)
		a.report(i)
		complete := a == archive
		if v := read[Stream](i.call("GET", "/v1/streams/"+staying, testOperator, "")); public(closing.ID) || public(staying) != complete || v.Unconfirmed == complete {
			t.Errorf("with a copy that is %s, the closed stream is public: %t, and the other is %+v", name, public(closing.ID), v)
		}
		if complete && (i.call("POST", "/v1/tokens/ingest", closing.Key, "").status != 401 || i.accepted(kicked.Token) || i.accepted(anonymous.Token)) {
			t.Error("a withdrawn key or token works again")
		}
		if works := i.call("GET", "/v1/streams", key, "").status == 200; works != complete {
			t.Errorf("with a copy that is %s, the account's key works: %t", name, works)
		}
		i.confirmRestore()
		i.call("PATCH", "/v1/streams/"+closing.ID, key, `{"public":true}`).want(200)
		g := i.grant(read[Descriptor](i.call("POST", "/v1/play/"+closing.ID+"/admit", "", "").want(200)).Token)
		if g.MaySubscribe(replay.Path(cam, "private")) || !g.MaySubscribe(replay.Path(cam, "public")) {
			t.Errorf("with a copy that is %s, want only the show from before the backup public", name)
		}
		i.stop()
	}
}

func TestShowThatWasLiveInTheBackupIsNotLiveAfterIt(t *testing.T) {
	cfg := settings(t)
	i, archive := start(t, cfg), new(fakeArchive)
	scope, key := i.account()
	stream, cam := i.stream(key, `{"namespace":"cam","record":true,"rewind":true}`), scope+"/cam"
	archive.report(i, airedRun(cam, "night", "a", time.Time{}))
	var backup bytes.Buffer
	backedUp := time.Now()
	if err := i.s.store.Backup(t.Context(), backedUp, &backup); err != nil {
		t.Fatal(err)
	}
	i.stop()
	eventually(t, "the next second has begun", func() bool { return time.Now().Unix() > backedUp.Unix() })
	cfg.Store = restored(t, backup.Bytes())
	i = start(t, cfg)
	i.confirmRestore()
	guest := i.issue("viewer", key, stream, "").Token
	if i.grant(guest).MaySubscribe(replay.Path(cam, "night")) {
		t.Error("a new ticket rewinds it before the archive has reported")
	}
	if archive.report(i, airedRun(cam, "night", "a", time.Time{})); !i.grant(guest).MaySubscribe(replay.Path(cam, "night")) {
		t.Error("the ticket does not rewind it, although it is still live")
	}
}

// restoredAfter makes a backup, calls changes, and returns an API on the restored store to which the archive has reported.
func restoredAfter(t *testing.T, i *instance, cfg conf.Control, changes func()) *instance {
	t.Helper()
	archive := new(fakeArchive)
	archive.report(i)
	var backup bytes.Buffer
	if err := i.s.store.Backup(t.Context(), time.Now(), &backup); err != nil {
		t.Fatal(err)
	}
	changes()
	archive.report(i)
	i.stop()
	cfg.Store = restored(t, backup.Bytes())
	i = start(t, cfg)
	archive.report(i)
	return i
}

func TestRestoreSparesWhatOtherKeysIssuedBeforeTheBackup(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	scope, key := i.account()
	stream := i.stream(key, `{"namespace":"cam"}`)
	other := read[struct{ ID, Key string }](i.call("POST", "/v1/accounts/"+scope+"/keys", testOperator, `{}`).want(201))
	before, after := i.issue("viewer", other.Key, stream, ""), Descriptor{}
	i = restoredAfter(t, i, cfg, func() {
		after = i.issue("viewer", other.Key, stream, "")
		i.call("DELETE", "/v1/accounts/"+scope+"/keys/"+other.ID, testOperator, "").want(204)
	})
	if i.accepted(before.Token) || i.accepted(after.Token) {
		t.Error("a ticket of the withdrawn key works again")
	}
	file, err := token.ParseScopeFile(i.s.docs.Snapshot().ScopeFileContent())
	if err != nil {
		t.Fatal(err)
	}
	earlier := rights.Credential{Account: scope, ID: tokenid.New(stream, "earlier"), Holder: "buyer", Issued: time.Now().Add(-time.Minute)}
	if earlier.Closed(file) {
		t.Error("a ticket that another key had issued a minute before the backup is closed")
	}
}

func TestRestoreKeepsNarrowerSettingsAndDeletedAccountsClosed(t *testing.T) {
	cfg := settings(t)
	i := start(t, cfg)
	scope, key := i.account()
	gone, goneKey := i.account()
	second := read[struct{ Key string }](i.call("POST", "/v1/accounts/"+gone+"/keys", testOperator, `{}`).want(201)).Key
	i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"shared_seats":true}`).want(200)
	stream := i.stream(key, `{"namespace":"cam","hls_access":"always","seats":9,"shared_seats":true}`)
	i = restoredAfter(t, i, cfg, func() {
		i.call("PATCH", "/v1/streams/"+stream, key, `{"hls_access":"never","one_viewer_per_seat":true,"shared_seats":false}`).want(200)
		i.call("PATCH", "/v1/accounts/"+scope, testOperator, `{"one_viewer_per_seat":true,"shared_seats":false}`).want(200)
		i.call("DELETE", "/v1/accounts/"+gone, testOperator, "").want(204)
	})
	if v := read[Stream](i.call("GET", "/v1/streams/"+stream, key, "").want(200)); v.HLSAccess != apitypes.HLSNever || !v.OneViewer || v.SharedSeats {
		t.Errorf("the stream is %+v", v)
	}
	if a := read[Account](i.call("GET", "/v1/accounts/"+scope, testOperator, "").want(200)); !a.OneViewer || a.SharedSeats {
		t.Errorf("the account is %+v", a)
	}
	i.call("GET", "/v1/streams", goneKey, "").want(401)
	i.call("GET", "/v1/streams", second, "").want(401)
}
