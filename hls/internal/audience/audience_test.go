package audience

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

func second(n int) time.Time { return time.Unix(1e9+int64(n), 0) }

func TestViewersComeAndGo(t *testing.T) {
	var a Audience
	for _, v := range []Viewer{{"tn_a", "st", "ann", 0}, {"tn_a", "st", "ann", 0}, {"tn_a", "st", "", 1}, {"tn_a", "st", "", 2}} {
		if err := a.Admit(second(0), v); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		at                int
		viewers, seatless int64
		tokens            []string
	}{{1, 3, 2, []string{"ann"}}, {3, 3, 2, nil}, {31, 0, 0, []string{"ann"}}, {61, 0, 0, []string{}}} {
		var r apitypes.ServiceReport
		a.Describe(second(c.at), &r)
		if r.Viewers["st"] != c.viewers || r.Seatless["tn_a"] != c.seatless || !slices.Equal(r.Tokens, c.tokens) || (r.Tokens == nil) != (c.tokens == nil) {
			t.Errorf("%+v, want %+v", r, c)
		}
	}
}

func TestRules(t *testing.T) {
	var a Audience
	present, newcomer, seated := Viewer{Scope: "tn_a", Client: 1}, Viewer{Scope: "tn_a", Client: 2}, Viewer{Scope: "tn_a", Token: "ann"}
	expect := func(v Viewer, want error) {
		t.Helper()
		if err := a.Admit(second(0), v); err != want {
			t.Errorf("Admit(%+v) with %v = %v, want %v", v, a.rules.Full, err, want)
		}
	}
	public := map[string]string{"tn_a/cam": "st"}
	a.Follow(second(0), apitypes.PublicRules{Rev: 1, Streams: public})
	expect(present, nil)
	a.Follow(second(0), apitypes.PublicRules{Rev: 1, Streams: public, Full: map[string]bool{"tn_a": false}})
	expect(present, nil)
	expect(newcomer, ErrFull)
	a.Follow(second(0), apitypes.PublicRules{Rev: 1, Streams: public, Full: map[string]bool{"tn_a": true}})
	expect(present, ErrFull)
	expect(seated, nil)
	if publicAt(&a, second(599), "tn_a/cam") != "st" || publicAt(&a, second(600), "tn_a/cam") != "" || publicAt(&a, second(0), "tn_a/cam/hd") != "" {
		t.Error("want the stream's own name open, for ten minutes")
	}
	if a.Follow(second(0), apitypes.PublicRules{Rev: 2}); publicAt(&a, second(0), "tn_a/cam") != "" {
		t.Error("the last public stream stays open")
	}
}

func TestFloodLeavesRoomForOthers(t *testing.T) {
	var a Audience
	flood := Viewer{Scope: "tn_a"}
	for ; a.Admit(second(0), flood) == nil && flood.Client <= apitypes.MaxServiceViewers; flood.Client++ {
	}
	if flood.Client != apitypes.MaxServiceViewers/2 || a.Admit(second(0), Viewer{Scope: "tn_b"}) != nil || a.Admit(second(0), Viewer{Scope: "tn_a", Token: "ann"}) != nil {
		t.Errorf("%d clients of one account are counted; want half of the places, and room for others", flood.Client)
	}
}

func TestStreamsWithoutHLS(t *testing.T) {
	const stream = "st_0123456789abcdef"
	var a Audience
	issued := time.Unix(1000, 0)
	plain, marked := tokenid.New(stream, "x"), tokenid.New(stream, tokenid.WithoutHLS("x"))
	expect := func(when string, wantPlain, wantMarked bool) {
		t.Helper()
		if a.Refuses(plain, issued) != wantPlain || a.Refuses(marked, issued) != wantMarked {
			t.Errorf("%s: want refusals %t without the mark, and %t with it", when, wantPlain, wantMarked)
		}
	}
	expect("without rules", false, true)
	a.Follow(issued, apitypes.PublicRules{Rev: 1})
	expect("with rules that may be older than the stream", false, true)
	a.Follow(issued.Add(time.Minute), apitypes.PublicRules{Rev: 2, NoHLS: map[string]bool{stream: true}})
	expect("with rules that name it", true, true)
	a.Follow(issued.Add(3*time.Minute), apitypes.PublicRules{Rev: 3})
	expect("once its owner has allowed HLS", false, false)
}

func publicAt(a *Audience, now time.Time, path string) string {
	stream, _ := a.Public(now, path)
	return stream
}
