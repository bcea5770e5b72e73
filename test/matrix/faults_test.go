//go:build e2e

package matrix

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestJudge damages the source in each way that the judge has to notice, and has it decoded like any output.
func TestJudge(t *testing.T) {
	const s = time.Second
	all, backup := studio{t: t}.steady(primary).between(0, 5*s), studio{t: t}.steady(standby).between(0, 4*s)
	later := func(k take, by time.Duration) take { return k.shift(func(packet) time.Duration { return by }) }
	delayAudio := func(by time.Duration) take {
		return all.shift(func(p packet) time.Duration { return map[bool]time.Duration{false: by}[p.video] })
	}
	damaged := slices.Clone(all)
	i := slices.IndexFunc(all, func(p packet) bool { return p.video && p.label.number == 25 })
	damaged[i].units = [][]byte{slices.Concat(all[i].units[len(all[i].units)-1][:20], []byte{0xFF})}
	withoutGroup := all.without(func(p packet) bool { return p.video && p.label.number/25 == 2 })
	takeover := demands{takes: []take{all.between(0, 2*s), backup, all.between(3*s, 5*s)}}

	for name, c := range map[string]struct {
		got  take
		d    demands
		want string // the kind of fault
	}{
		"intact":            {got: all},
		"audio 60 ms late":  {got: delayAudio(60 * time.Millisecond)},
		"audio 90 ms late":  {got: delayAudio(90 * time.Millisecond), want: "lip sync"},
		"a beep early":      {got: delayAudio(-flashEvery * frameTime), want: "lip sync"},
		"hole not filled":   {got: all.mute(s, s+200*time.Millisecond), want: "lip sync"},
		"audio lost":        {got: all.mute(3*s, 5*s), want: "audio"},
		"last frame lost":   {got: all.between(0, 5*s-frameTime), want: "loss"},
		"start lost":        {got: all.between(s, 5*s), want: "loss"},
		"loss in silence":   {withoutGroup, demands{loss: s}, "warning"},
		"repair in silence": {all, demands{warning: "stepped"}, "warning"},
		"group repeated":    {got: slices.Concat(all.between(0, 2*s), later(all.between(s, 5*s), s)), want: "order"},
		"freeze":            {got: slices.Concat(all.between(0, 2*s), later(all.between(2*s, 5*s), s)), want: "time"},
		"damaged":           {got: damaged, want: "decoding"},
		"no return":         {slices.Concat(all.between(0, 2*s), backup.between(2*s, 4*s), all.between(4*s, 5*s)), takeover, "takeover"},
		"standby's past":    {slices.Concat(all.between(0, 2*s), later(backup, 2*s)), takeover, "order"},
	} {
		if c.d.takes == nil {
			c.d.takes = []take{all}
		}
		f := c.d.judge([]playback{decodePackets(t, endToEnd, later(c.got, s), false)})
		if found := slices.ContainsFunc(f, func(text string) bool { return strings.HasPrefix(text, c.want) }); found != (c.want != "") {
			t.Errorf("%s: the faults are %q, want the kind %q", name, f, c.want)
		}
	}
}
