package cmcd

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/dunglas/httpsfv"
)

// MediaType is that of a request with reports.
const MediaType = "application/cmcd"

// Limits of one request.
const (
	MaxBody    = 64 << 10 // bytes
	maxReports = 100
	maxLine    = 8 << 10 // bytes; a report of the event rr has a URL
	maxSession = 64      // characters of sid, as CTA-5004-B allows
)

// State is a value of the key sta.
type State string

// The states that make a difference here. Paused, ended and those of later versions all show no frames on purpose.
const (
	starting    State = "s"
	playing     State = "p"
	seeking     State = "k"
	rebuffering State = "r"
	failed      State = "f"
	quit        State = "q"
	preloading  State = "d"
)

// The values of the key e that make a difference here.
const (
	stateEvent    = "ps"
	intervalEvent = "t"
	responseEvent = "rr"
)

// absent is the value of a number that a report does not have.
const absent = -1

// Report is one line of a request. Its numbers are -1 where the player has left them out.
type Report struct {
	Session  string // sid
	Sequence int64  // sn, which counts the session's reports from 0
	Time     int64  // ts, in Unix milliseconds on the player's clock
	Event    string // e
	State    State  // sta; "" = not given
	Hidden   bool   // bg
	HLS      bool   // sf is h
	Error    string // the first of ec

	// Stalls (bsa), StalledMs (bsda) and DroppedFrames (dfa) are totals since the start of the session.
	Stalls, StalledMs, DroppedFrames int64

	BufferMs       int64 // bl, of the track that has least
	BitrateKbps    int64 // br, of all tracks together
	ThroughputKbps int64 // mtp
	LatencyMs      int64 // ltc
	StartupMs      int64 // msd, which is sent once
}

// Parse reads the reports of one session. Each line is a dictionary of RFC 8941. As CTA-5004-B asks of servers, Parse ignores
// keys that it does not know, and values that it does not understand. Its errors quote nothing from the body.
func Parse(body []byte) (reports []Report, err error) {
	number := 0
	for line := range strings.Lines(string(body)) {
		number++
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		if len(reports) == maxReports {
			return nil, fmt.Errorf("there are more than %d reports", maxReports)
		}
		r, err := parseLine(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if len(reports) > 0 && r.Session != reports[0].Session {
			return nil, fmt.Errorf("line %d: sid differs from that of the first report", number)
		}
		reports = append(reports, r)
	}
	if len(reports) == 0 {
		return nil, errors.New("there is no report")
	}
	return reports, nil
}

func parseLine(line string) (Report, error) {
	if len(line) > maxLine {
		return Report{}, fmt.Errorf("it is longer than %d bytes", maxLine)
	}
	dictionary, err := httpsfv.UnmarshalDictionary([]string{line})
	if err != nil {
		return Report{}, errors.New("it is not a dictionary of structured fields (RFC 8941)")
	}
	f := fields{dictionary}
	r := Report{
		Session: f.text("sid"), Sequence: f.number("sn", larger), Time: f.number("ts", larger),
		Event: f.text("e"), State: State(f.text("sta")), Hidden: f.flag("bg"), HLS: f.text("sf") == "h", Error: f.text("ec"),
		// Audio and video that starve together are one stall.
		Stalls: f.number("bsa", larger), StalledMs: f.number("bsda", larger), DroppedFrames: f.number("dfa", larger),
		BufferMs: f.number("bl", smaller), BitrateKbps: f.number("br", sum), ThroughputKbps: f.number("mtp", larger),
		LatencyMs: f.number("ltc", larger), StartupMs: f.number("msd", larger),
	}
	switch {
	case f.number("v", larger) < 2: // without v it is version 1, which has no events
		return r, errors.New("v must be 2")
	case r.Event == "" || r.Time == absent: // both are mandatory in event mode
		return r, errors.New("e or ts is missing")
	case r.Session == "" || len(r.Session) > maxSession:
		return r, fmt.Errorf("sid must be a string of 1 to %d characters", maxSession)
	}
	return r, nil
}

// fields reads the keys of one report. Many of them are inner lists with an item for each track, such as bl=(2100;v 1800;a).
type fields struct{ *httpsfv.Dictionary }

// items returns the items of a key, whether or not they are in a list.
func (f fields) items(key string) []httpsfv.Item {
	member, _ := f.Get(key)
	switch m := member.(type) {
	case httpsfv.Item:
		return []httpsfv.Item{m}
	case httpsfv.InnerList:
		return m.Items
	}
	return nil
}

// text returns the first string or token of a key. It is a copy, so that keeping it does not keep the body.
func (f fields) text(key string) string {
	for _, item := range f.items(key) {
		switch v := item.Value.(type) {
		case string:
			return strings.Clone(v)
		case httpsfv.Token:
			return strings.Clone(string(v))
		}
	}
	return ""
}

func (f fields) flag(key string) bool {
	items := f.items(key)
	return len(items) == 1 && items[0].Value == true
}

// number combines the numbers of a key. It leaves out negative ones.
func (f fields) number(key string, combine func(a, b int64) int64) int64 {
	result := int64(absent)
	for _, item := range f.items(key) {
		n := int64(absent)
		switch v := item.Value.(type) {
		case int64:
			n = v
		case float64:
			n = int64(math.Round(v))
		}
		switch {
		case n < 0:
		case result == absent:
			result = n
		default:
			result = combine(result, n)
		}
	}
	return result
}

func larger(a, b int64) int64  { return max(a, b) }
func smaller(a, b int64) int64 { return min(a, b) }

// sum cannot overflow: an integer has at most 15 digits, and a line at most maxLine bytes.
func sum(a, b int64) int64 { return a + b }
