//go:build e2e

package year

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// What the manual allows a crash to cost.
const (
	recordingLoss = 2 * time.Second // the last sync, and the group that it cuts
	usageLoss     = 4 * time.Second
)

// What the protocols may add to the usage: a factor for a viewer, and bytes for a download.
const maxOverhead, maxHeaders = 1.25, 4096

// period is a time whose recording or usage may be lost.
type period struct{ from, to time.Time }

type periods []period

func (all periods) have(at time.Time) bool {
	return slices.ContainsFunc(all, func(p period) bool { return !at.Before(p.from) && !at.After(p.to) })
}

type issuedKey struct {
	key string
	at  time.Time
}

// ledger knows what the server has to have: the keys that it has issued, the recording and usage of what the show's viewer got,
// and the cost of a closed month.
type ledger struct {
	*year
	keys       []issuedKey
	downloads  []arrival // the ledger's own clips, which are usage too
	unrecorded periods
	unbilled   map[string]periods // by the part that meters
	lastMonth  url.Values         // a closed month, as a query
}

func (l *ledger) addKey() {
	s := addStream(l.year, l.show.scope, controlapi.Fields{"namespace": fmt.Sprint("key", time.Now().UnixNano())})
	l.keys = append(l.keys, issuedKey{s.key, time.Now()})
}

// mayLoseRecording excuses the time from some point until now.
func (l *ledger) mayLoseRecording(from time.Time) {
	l.unrecorded = append(l.unrecorded, period{from, time.Now()})
}

// crashed excuses what some parts had no chance to save, because they stopped at a time.
func (l *ledger) crashed(at time.Time, parts ...string) {
	for _, part := range parts {
		l.unbilled[part] = append(l.unbilled[part], period{at.Add(-usageLoss), time.Now()})
	}
	if slices.Contains(parts, "ingest") { // the archive fetches from it whatever it has missed
		l.mayLoseRecording(at.Add(-recordingLoss))
	}
}

// returnTo excuses what has happened since a backup.
func (l *ledger) returnTo(b backup) {
	l.keys = slices.DeleteFunc(l.keys, func(k issuedKey) bool { return k.at.After(b.began) })
	l.crashed(b.began, allParts...)
	if !b.recordings {
		l.mayLoseRecording(l.began)
	}
}

// check waits until the server has all that it must have up to now.
func (l *ledger) check() {
	l.Helper()
	seen := l.show.arrivals()
	l.await("no key is lost", l.checkKeys)
	l.await("no recording is lost", func() error { return l.checkRecordings(seen) })
	l.await("no usage is lost", func() error { return l.checkUsage(seen) })
	l.await("the closed month keeps its cost", l.checkLastMonth)
	l.note("%d keys, and the recording and usage of %d frames, are accounted for", len(l.keys), len(seen))
}

func (l *ledger) checkKeys() error {
	_, err := l.public(l.first.AccountKey).Streams(l.Context(), "")
	for _, k := range l.keys {
		_, refused := l.public(k.key).Post(l.Context(), "/v1/tokens/ingest", []byte("{}"), clientTimeout)
		err = errors.Join(err, refused)
	}
	return err
}

// checkRecordings downloads all recordings that the API lists, and looks for each frame.
func (l *ledger) checkRecordings(seen []arrival) error {
	listed, err := l.public(l.first.OperatorKey).Recordings(l.Context(), l.show.scope, l.show.ID)
	if err != nil {
		return err
	}
	recorded := make(map[int64]bool)
	for _, r := range listed {
		if r.Bytes == 0 && !r.Live {
			continue
		}
		numbers, err := l.download("/v1/recordings/" + r.ID)
		if err != nil {
			return fmt.Errorf("%s is listed with %d bytes: %w", r.Run, r.Bytes, err)
		}
		for _, number := range numbers {
			recorded[number] = true
		}
	}
	lost := slices.DeleteFunc(slices.Clone(seen), func(a arrival) bool { return recorded[a.number] || l.unrecorded.have(a.at) })
	if len(lost) > 0 {
		return fmt.Errorf("%d frames are in none of %d recordings; they were seen from %.1f to %.1f",
			len(lost), len(listed), lost[0].at.Sub(l.began).Seconds(), lost[len(lost)-1].at.Sub(l.began).Seconds())
	}
	return nil
}

// download returns the numbers of the frames in the clip of a whole recording or timeline. Those in a ZIP file are not compressed.
func (l *ledger) download(path string) ([]int64, error) {
	var clip apitypes.Clip
	_, err := l.public(l.first.OperatorKey).Change(l.Context(), "POST", path+"/clip", controlapi.Fields{}, &clip)
	if err != nil {
		return nil, err
	}
	file, err := l.get(l.Context(), clip.Download)
	if err != nil {
		return nil, err
	}
	l.downloads = append(l.downloads, arrival{bytes: len(file), at: time.Now()})
	return numbersIn(file), nil
}

// checkShow returns an error unless the download of the newest timeline has two frames.
func (l *ledger) checkShow(early, late int64) error {
	var listed struct{ Timelines []apitypes.Timeline }
	_, err := l.public(l.first.OperatorKey).Ask(l.Context(), "GET", "/v1/timelines?scope="+l.show.scope, "", &listed)
	if err != nil || len(listed.Timelines) == 0 {
		return fmt.Errorf("no timeline is listed: %w", err)
	}
	numbers, err := l.download("/v1/timelines/" + slices.MaxFunc(listed.Timelines, func(a, b apitypes.Timeline) int { return a.Last.Compare(b.Last) }).ID)
	if err == nil && (!slices.Contains(numbers, early) || !slices.Contains(numbers, late)) {
		err = fmt.Errorf("the %d frames of the timeline lack frame %d or %d", len(numbers), early, late)
	}
	return err
}

// What was sent in the month before the year, and what that costs at the first price.
const lastMonthBytes, lastMonthCost = 500e9, 40

// closeLastMonth reports traffic of the last month as an agent would, for an account that is gone.
func (l *ledger) closeLastMonth() {
	now := time.Now().UTC()
	end := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	at := end.AddDate(0, 0, -10)
	l.lastMonth = url.Values{"from": {at.Format("2006-01")}, "to": {end.Format("2006-01")}}
	meterKey, err := l.folder.Load().Read(state.MeterKey)
	l.must(err)
	api, err := l.api()
	l.must(err)
	api.Key = meterKey
	_, err = api.Send(l.Context(), "POST", "/v1/usage", controlapi.Fields{"node": shared.FirstID, "records": []sessionlog.Record{{
		ID: "last-month", At: at, Started: at.Add(-time.Hour), DurationSeconds: 3600, Scope: "tn_gone", Kind: sessionlog.Viewer,
		SentBytes: lastMonthBytes, Metered: new(sessionlog.Metered),
	}}})
	l.must(err)
}

func (l *ledger) checkLastMonth() error {
	costs, _, err := l.public(l.first.OperatorKey).Costs(l.Context(), l.lastMonth)
	if err == nil && (costs.Cost != lastMonthCost || costs.UnpricedBytes != 0) {
		err = fmt.Errorf("it costs %v, and %d bytes have no price; want %v", costs.Cost, costs.UnpricedBytes, lastMonthCost)
	}
	return err
}

// checkUsage compares the bytes that viewers are billed for with those that clients got: none is missing, and none counts twice.
func (l *ledger) checkUsage(seen []arrival) error {
	usage, _, err := l.public(l.first.OperatorKey).Usage(l.Context(), url.Values{"scope": {l.show.scope}, "from": {l.began.Add(-time.Hour).Format(time.RFC3339)}})
	if err != nil {
		return err
	}
	var billed, least, most int64
	for _, u := range usage.Usage {
		if u.Kind == "viewer" || u.Kind == "internal" { // the clips are the operator's
			billed += u.SentBytes
		}
	}
	for part, delivered := range map[string][]arrival{"relay": seen, "archive": l.downloads} {
		for _, a := range delivered {
			if !l.unbilled[part].have(a.at) {
				least += int64(a.bytes)
			}
		}
	}
	for _, a := range l.show.arrivals() {
		most += int64(float64(a.bytes) * maxOverhead)
	}
	for _, a := range l.downloads {
		most += int64(a.bytes) + maxHeaders
	}
	if billed < least || billed > most {
		return fmt.Errorf("%d bytes are billed, want from %d to %d", billed, least, most)
	}
	return nil
}
