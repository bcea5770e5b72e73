package control

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestThumbnailAddresses(t *testing.T) {
	i := start(t, settings(t))
	scope, key := i.account()
	i.reportService("hls", hlsServer)
	early := i.stream(key, `{"namespace":"early"}`)
	if poster := i.issue("viewer", key, early, "").Thumbnail; poster != "" {
		t.Errorf("without a transcoder, a player is sent to %s", poster)
	}
	i.reportService("worker", apitypes.ServiceReport{Kind: apitypes.TranscodeService})
	for fields, want := range map[string]string{
		`"namespace":"my cam?","public":true`:                               "https://hls.example/" + scope + "/my%20cam%3F/thumbnail.jpg",
		`"namespace":"private"`:                                             "https://hls.example/t/TOKEN/" + scope + "/private/thumbnail.jpg",
		`"namespace":"seats","public":true,"seats":2,"hls_access":"always"`: "https://hls.example/t/TOKEN/" + scope + "/seats/thumbnail.jpg",
		`"namespace":"no-hls","seats":2,"hls_access":"unless_limited"`:      "",
	} {
		made := read[Stream](i.call("POST", "/v1/streams", key, "{"+fields+"}").want(201))
		seat := i.issue("viewer", key, made.ID, "")
		if made.Thumbnail != want || seat.Thumbnail != strings.Replace(want, apitypes.TokenPlaceholder, seat.Token, 1) {
			t.Errorf("%s: the stream has %q and a seat %q, want %q", fields, made.Thumbnail, seat.Thumbnail, want)
		}
		if poster := i.issue("publisher", key, made.ID, "").Thumbnail; poster != "" {
			t.Errorf("%s: a publisher gets %q", fields, poster)
		}
	}
}
