package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// The places on the way to a stream's viewers, and to the screen of one.
var (
	streamPlaces = []apitypes.Place{apitypes.PlaceEncoder, apitypes.PlaceUplink, apitypes.PlaceLink, apitypes.PlaceRelay, apitypes.PlaceTranscoder}
	viewerPlaces = slices.Concat(streamPlaces, []apitypes.Place{apitypes.PlaceConnection, apitypes.PlaceDevice})
)

var placeNames = map[apitypes.Place]string{
	apitypes.PlaceEncoder: "Encoder", apitypes.PlaceUplink: "Uplink", apitypes.PlaceLink: "Relay link", apitypes.PlaceRelay: "Relay",
	apitypes.PlaceTranscoder: "Transcoder", apitypes.PlaceConnection: "Viewer's connection", apitypes.PlaceDevice: "Viewer's device",
	apitypes.PlaceUnknown: "Cause unknown",
}

func placeName(p apitypes.Place) string { return cmp.Or(placeNames[p], string(p)) }

var transportNames = map[string]string{"quic": "QUIC", "webtransport": "WebTransport", "websocket": "WebSocket", "hls": "HLS", "moq": "MoQ", "": unknown}

func transportName(transport string) string { return cmp.Or(transportNames[transport], transport) }

// health is an answer in a word or two.
type health struct {
	Tone fleet.NodeStatus
	Text string
}

func healthOf(verdict apitypes.Verdict, place apitypes.Place) health {
	switch {
	case verdict == apitypes.VerdictGood:
		return health{fleet.Up, "Good"}
	case verdict == apitypes.VerdictFault && place == apitypes.PlaceUnknown:
		return health{fleet.Down, "Fault, cause unknown"}
	case verdict == apitypes.VerdictFault:
		return health{fleet.Down, "Fault: " + strings.ToLower(placeName(place))}
	}
	return health{fleet.Unknown, "No data"}
}

// shownFindings is how many findings a page lists before it folds the rest away.
const shownFindings = 5

// answerView is the data of the template "answer".
type answerView struct {
	apitypes.Answer
	places []apitypes.Place
}

// stage is a place on the way, with the time that its faults have cost.
type stage struct {
	Place     apitypes.Place
	Faulty    bool
	ImpairedS float64
}

// Way returns the places from the encoder on; nil = there was no fault at any.
func (v answerView) Way() []stage {
	way, found := make([]stage, len(v.places)), false
	for i, p := range v.places {
		way[i].Place = p
		for _, f := range v.Findings {
			if f.Place == p {
				way[i].Faulty, found = true, true
				way[i].ImpairedS += f.ImpairedS
			}
		}
	}
	if !found {
		return nil
	}
	return way
}

// findingView is the data of the template "finding".
type findingView struct {
	apitypes.Finding
	Open bool
	// OwnSummary and OwnAdvice say that these differ from those of the answer.
	OwnSummary, OwnAdvice bool
}

// findings opens the newest finding that the answer's summary is about, or the newest of all if that one is folded away.
func (v answerView) findings() []findingView {
	all := make([]findingView, 0, len(v.Findings))
	for _, f := range slices.Backward(v.Findings) {
		all = append(all, findingView{Finding: f, OwnSummary: f.Summary != v.Summary, OwnAdvice: f.Advice != v.Advice})
	}
	if shown := all[:min(len(all), shownFindings)]; len(shown) > 0 {
		explaining := slices.IndexFunc(shown, func(f findingView) bool { return !f.OwnSummary })
		shown[max(explaining, 0)].Open = true
	}
	return all
}

// Newest and Older return the findings, the newest first.
func (v answerView) Newest() []findingView { return v.findings()[:min(len(v.Findings), shownFindings)] }
func (v answerView) Older() []findingView  { return v.findings()[min(len(v.Findings), shownFindings):] }

// codecNames are by the first part of a codec as RFC 6381 writes it.
var codecNames = map[string]string{
	"avc1": "H.264", "avc3": "H.264", "hvc1": "H.265", "hev1": "H.265", "av01": "AV1", "vp8": "VP8", "vp09": "VP9", "mp4a": "AAC", "opus": "Opus",
}

// trackFormat describes a track, such as "H.264, 1280×720, 30 fps".
func trackFormat(t evidence.EncoderTrack) string {
	family, _, _ := strings.Cut(t.Codec, ".")
	if family == "mp4a" && !strings.HasPrefix(t.Codec, "mp4a.40.") { // other object types, such as MP3
		family = ""
	}
	parts := []string{cmp.Or(codecNames[family], t.Codec)}
	if t.Width > 0 {
		parts = append(parts, fmt.Sprintf("%d×%d", t.Width, t.Height))
	}
	if t.FrameRate > 0 {
		parts = append(parts, short(t.FrameRate)+" fps")
	}
	if t.SampleRate > 0 {
		parts = append(parts, fmt.Sprintf("%g kHz", float64(t.SampleRate)/1000))
	}
	if t.Channels > 0 {
		parts = append(parts, cmp.Or(map[int]string{1: "mono", 2: "stereo"}[t.Channels], fmt.Sprint(t.Channels, " channels")))
	}
	return strings.Join(parts, ", ")
}
