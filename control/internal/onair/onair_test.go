package onair

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

func by(encoders ...string) Sight { return Sight{Encoders: encoders} }

func TestChanges(t *testing.T) {
	type phase struct {
		seconds int
		sight   Sight
		partial bool
	}
	for name, tc := range map[string]struct {
		phases []phase
		want   []string
	}{
		"comes and goes":     {[]phase{{10, by("a"), false}, {20, by(), false}}, []string{"0 live a", "25 idle since 10"}},
		"reconnects":         {[]phase{{10, by("a"), false}, {14, by(), false}, {30, by("a"), false}}, []string{"0 live a"}},
		"renews its token":   {[]phase{{10, by(""), false}, {10, by("", ""), false}, {30, by(""), false}}, []string{"0 live "}},
		"is replaced":        {[]phase{{10, by("a"), false}, {30, by("b"), false}}, []string{"0 live a", "15 a to b"}},
		"has a standby":      {[]phase{{10, by("b"), false}, {10, by("a", "b"), false}, {4, by("a"), false}, {30, by("a", "b"), false}}, []string{"0 live b"}},
		"loses its token":    {[]phase{{10, by("a"), false}, {30, Sight{Nameless: true}, false}}, []string{"0 live a"}},
		"the API is started": {[]phase{{10, by("a"), false}, {60, by(), true}, {60, by("b"), true}, {30, by("a"), false}}, []string{"0 live a"}},
	} {
		b, second := NewBoard(), 0
		b.Add(Status{Stream: "s"})
		var got []string
		for _, p := range tc.phases {
			for range p.seconds {
				for _, u := range b.Round(noon.Add(time.Duration(second)*time.Second), map[string]*Sight{"s": &p.sight}, nil, p.partial) {
					switch u.Change {
					case WentLive:
						got = append(got, fmt.Sprint(second, " live ", u.Encoder))
					case WentIdle:
						got = append(got, fmt.Sprint(second, " idle since ", u.Since.Sub(noon).Seconds()))
					case EncoderChanged:
						got = append(got, fmt.Sprint(second, " ", u.Previous, " to ", u.Encoder))
					case None:
					}
				}
				second++
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestASteadyStreamIsSavedOnceAMinute(t *testing.T) {
	b := NewBoard()
	b.Add(Status{Stream: "s"})
	var closed []Point
	for second := range 180 {
		for _, u := range b.Round(noon.Add(time.Duration(second)*time.Second), map[string]*Sight{"s": {Viewers: 3, Encoders: []string{""}}}, map[string]int64{"s": 1000}, false) {
			closed = append(closed, u.Closed)
		}
	}
	if want := []Point{{}, {noon, 3, 1000}, {noon.Add(time.Minute), 3, 1000}}; !slices.Equal(closed, want) {
		t.Errorf("saved %v, want %v", closed, want)
	}
	for second := range 120 {
		b.Round(noon.Add(time.Duration(180+second)*time.Second), nil, nil, false)
	}
	if b.Has("s") {
		t.Error("an idle stream stays on the board")
	}
}

func TestAnAccountWithManyStreamsDelaysNoOther(t *testing.T) {
	b, sights := NewBoard(), map[string]*Sight{"small": {Encoders: []string{""}}}
	b.Add(Status{Stream: "small", Scope: "b"})
	for i := range 5 * maxUpdates {
		b.Add(Status{Stream: fmt.Sprint(i), Scope: "a"})
		sights[fmt.Sprint(i)] = &Sight{Encoders: []string{""}}
	}
	live := make(map[string]int)
	for round := range 6 {
		for _, s := range sights {
			s.Viewers++
		}
		updates := b.Round(noon.Add(time.Duration(round)*time.Second), sights, nil, false)
		if len(updates) != maxUpdates || !slices.ContainsFunc(updates, func(u Update) bool { return u.Stream == "small" }) {
			t.Errorf("round %d: %d updates, or none for the small account", round, len(updates))
		}
		for _, u := range updates {
			if u.Change == WentLive {
				live[u.Stream]++
			}
		}
	}
	if len(live) != len(sights) {
		t.Errorf("%d of %d streams went live", len(live), len(sights))
	}
}

func TestAgents(t *testing.T) {
	a := NewAgents(noon)
	for _, step := range []struct {
		from, to      int // seconds
		heard         []string
		nodes         int
		deaf, partial bool
	}{
		{0, 30, nil, 0, true, true}, {30, 40, []string{"a", "b"}, 2, false, true}, {40, 50, []string{"a"}, 2, false, false},
		{50, 60, []string{"a"}, 1, false, false}, {60, 170, nil, 0, true, true}, {170, 190, nil, 0, true, false}, {190, 200, []string{"a"}, 1, false, true},
	} {
		var v View
		for second := step.from; second < step.to; second++ {
			now := noon.Add(time.Duration(second) * time.Second)
			for _, node := range step.heard {
				a.Heard(now, node, true)
			}
			v = a.View(now, time.Second)
		}
		if len(v.Nodes) != step.nodes || v.Deaf != step.deaf || v.Partial != step.partial {
			t.Errorf("%+v, want %+v", v, step)
		}
	}
}

func TestRates(t *testing.T) {
	var r Rates
	r.Add(noon, "s1", "t", "at s1", 4000, 100_000)
	r.Add(noon, "s1", "t", "at s1", 8000, 600_000)
	r.Add(noon, "s1", "t", "at s1", 4000, 100_000) // late
	r.Add(noon, "s2", "t", "at s2", 8000, 1000)    // at a relay that does not pull
	r.Add(noon, "s3", "new", "at s3", 0, 1000)
	if got := r.ByToken(noon); len(got) != 1 || got["t"] != 1_000_000 {
		t.Errorf("bitrates %v", got)
	}
	if got := r.Senders(r.ByToken(noon)); len(got) != 1 || got["t"] != "at s1" {
		t.Errorf("senders %v, want at s1", got)
	}
	if got := r.Senders(map[string]int64{"t": 2_000_000}); len(got) != 0 {
		t.Errorf("senders %v, although another instance has measured more", got)
	}
	if got := r.ByToken(noon.Add(RateAge + time.Second)); len(got) != 0 {
		t.Errorf("old bitrates %v", got)
	}
}
