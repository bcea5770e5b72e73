package auth

import (
	"testing"

	"github.com/moqmesh/moqmesh/token"
)

func TestWhatTranscodersPublishHasTheRightsOfItsSource(t *testing.T) {
	for _, segment := range []string{".transcode.hang", ".thumbnail.hang"} {
		t.Run(segment, func(t *testing.T) { testRightsOfSource(t, segment) })
	}
}

func testRightsOfSource(t *testing.T, segment string) {
	beside := "live/cam/" + segment
	for pattern, reads := range map[string]bool{
		"live/cam": true, "live/*": true, "live/cam/**": true, "**": true,
		"live/cam/*": false, "live/other/**": false, "**/" + segment: false,
	} {
		patterns, err := token.ParsePatterns([]string{pattern})
		if err != nil {
			t.Fatal(err)
		}
		for dialled, path := range map[string]string{"": beside, "live/cam": segment, beside: ""} {
			g, _ := grantAt(token.Scope{Publish: patterns, Subscribe: patterns}, dialled, "") // a refusal grants nothing
			if g.MaySubscribe(path) != reads || g.MayPublish(path) || g.MayPublish(token.Join(path, "below")) {
				t.Errorf("%s at %q: reads %v, want %v; publishes %v", pattern, dialled, g.MaySubscribe(path), reads, g.MayPublish(path))
			}
		}
	}
	if g, _ := peerGrantAt(everything, "", ""); !g.MayPublish(beside) {
		t.Error("a member of the cluster may not publish it")
	}
}

func TestEventsAreReadAsTheirSourceAndPublishedByPattern(t *testing.T) {
	const events = "live/cam/.events.hang"
	for pattern, want := range map[string]struct{ reads, publishes bool }{
		"live/cam":      {reads: true},
		"live/*":        {reads: true},
		"live/cam/**":   {reads: true, publishes: true},
		events:          {publishes: true},
		"live/other/**": {},
	} {
		patterns, err := token.ParsePatterns([]string{pattern})
		if err != nil {
			t.Fatal(err)
		}
		for dialled, path := range map[string]string{"": events, "live/cam": ".events.hang", events: ""} {
			g, _ := grantAt(token.Scope{Publish: patterns, Subscribe: patterns}, dialled, "") // a refusal grants nothing
			if g.MaySubscribe(path) != want.reads || g.MayPublish(path) != want.publishes {
				t.Errorf("%s at %q: reads %v, publishes %v; want %+v", pattern, dialled, g.MaySubscribe(path), g.MayPublish(path), want)
			}
		}
	}
}
