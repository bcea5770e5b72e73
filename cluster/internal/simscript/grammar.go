package simscript

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// The tracks of a broadcast.
const (
	Video   = "video"
	Audio   = "audio"   // a group for each frame
	Catalog = "catalog" // one group, at the start
	Chat    = "chat"    // a group every few seconds
	Empty   = "empty"   // no group until a step writes one
)

// The layouts of video that is published as objects of MoQ Transport.
const (
	ByLayer  = "layers"  // two subgroups of different priorities, and nothing says where a group ends
	ByObject = "objects" // a stream for each object
)

const allTracks = Video + "," + Audio + "," + Catalog + "," + Chat + "," + Empty

// Tracks returns the tracks of each broadcast. Video is first; it and the catalog cannot be left out.
func (s Script) Tracks() []string {
	wanted := append(strings.Split(cmp.Or(s.Settings()["tracks"], allTracks), ","), Video, Catalog)
	return slices.DeleteFunc(strings.Split(allTracks, ","), func(t string) bool { return !slices.Contains(wanted, t) })
}

// target is what a verb acts on.
type target uint8

const (
	nothing target = iota
	oneRelay
	someRelays
	listedLink // a link of the script
	anyLink    // also one that gossip makes
	oneTrack
)

type verb struct {
	setup  bool // it has no time
	target target
	keys   string
}

var verbs = map[string]verb{
	"set": {true, nothing, "tracks layout numbers fps gop size key audio chat catalog n spread proto protect gossip api public " +
		"gap drain alarms stall loop rest still settle tail quick resets switches trees budget fleet"},
	"link":  {true, listedLink, "cost back ms proto cap upstream window cents ondemand"},
	"relay": {true, oneRelay, "cache unprobed cents"},

	"pub":    {false, someRelays, "for cost crash proto"},
	"view":   {false, someRelays, "for age crash proto"},
	"write":  {false, oneTrack, ""},
	"uplink": {false, nothing, "for rate"},

	"cut":    {false, anyLink, "for"},
	"deaf":   {false, anyLink, "for"},
	"mute":   {false, anyLink, "for"},
	"delay":  {false, anyLink, "for ms"},
	"loss":   {false, anyLink, "for percent"},
	"narrow": {false, anyLink, "for rate"},
	"mtu":    {false, anyLink, "for bytes"},
	"price":  {false, listedLink, "cost"},
	"renew":  {false, listedLink, ""},
	"unlist": {false, listedLink, "for"},

	"kill":    {false, oneRelay, "for sameid"},
	"term":    {false, oneRelay, "for sameid"},
	"isolate": {false, oneRelay, "for"},
	"busy":    {false, oneRelay, "for ms"},

	"cordon": {false, oneRelay, "for"},

	"tariff":  {false, oneRelay, "cents"},
	"killapi": {false, nothing, "for"},
	"audit":   {false, nothing, ""},

	"expect": {false, oneRelay, "via pub"},
	"idle":   {false, anyLink, ""},
	"dump":   {false, nothing, ""},
}

// check rejects unknown keys and malformed values, so that a typing error cannot switch a check off.
func (v verb) check(key, value string) (err error) {
	if !slices.Contains(strings.Fields(v.keys), key) || value == "" {
		return errors.New("unknown key, or no value")
	}
	switch key {
	case "via":
	case "tracks":
		for track := range strings.SplitSeq(value, ",") {
			if !slices.Contains(strings.Split(allTracks, ","), track) {
				return errors.New("not among " + allTracks)
			}
		}
	case "layout":
		if value != ByLayer && value != ByObject {
			return errors.New("neither " + ByLayer + " nor " + ByObject)
		}
	case "proto":
		_, err = protocol.ParseVersions([]string{value})
	case "for", "age", "cache", "chat", "catalog", "gap", "drain", "stall", "loop", "rest", "still", "settle", "tail":
		_, err = parseSeconds(value)
	case "protect", "gossip", "api", "public", "quick", "upstream", "crash", "sameid", "unprobed", "trees", "ondemand", "fleet":
		_, err = strconv.ParseUint(value, 10, 1)
	case "fps", "gop", "audio", "n", "spread":
		n, _ := strconv.Atoi(value)
		if n < 1 || n > 1000 {
			return errors.New("not from 1 to 1000")
		}
	default:
		_, err = strconv.ParseUint(value, 10, 31)
	}
	return err
}

// resolves reports whether the script has what a step acts on.
func (s Script) resolves(step Step) bool {
	needsAPI := step.Verb == "tariff" || step.Verb == "killapi" || step.Verb == "audit" || step.Has("ondemand")
	if needsAPI && !s.Settings().On("trees") || step.Verb == "cordon" && !s.Settings().On("fleet") {
		return false
	}
	var relays, links []string
	for _, l := range s.Steps("link") {
		relays, links = append(relays, l.Names()...), append(links, l.Target)
	}
	names := step.Names()
	known := !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(relays, name) })
	pair := known && len(names) == 2 && names[0] != names[1] && step.Target == names[0]+"-"+names[1]
	switch verbs[step.Verb].target {
	case oneRelay:
		return slices.Contains(relays, step.Target)
	case someRelays:
		return known && len(names) > 0
	case listedLink:
		return pair && slices.Contains(links, step.Target) && !slices.Contains(links, names[1]+"-"+names[0])
	case anyLink:
		return pair && (slices.Contains(links, step.Target) || s.Settings().On("gossip"))
	case oneTrack:
		return slices.Contains(s.Tracks(), step.Target)
	}
	return step.Target == ""
}
