package ladder

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"240:400K, 720P : 2.5M": "[{720 2500000} {240 400000}]",
		"480p":                  "a size, and a bitrate in k or M",
		"480p:1000":             "a size, and a bitrate in k or M",
		"481p:1M":               "an even size",
		"480p:1k":               "from 10k to 50M",
		"480p:1M,480p:2M":       "480p twice",
	} {
		if got := fmt.Sprint(Parse(strings.Split(text, ","))); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestDefaultLadder(t *testing.T) {
	l, _ := Parse(Default)
	for source, want := range map[Source]string{
		{1920, 1080, 0, 6e6}:      "1280x720 854x480 426x240 256x144 ",
		{1280, 720, 0, 6e6}:       "1280x720 854x480 426x240 256x144 ",
		{1280, 720, 0, 0}:         "854x480 426x240 256x144 ",
		{1920, 1080, 0, 1e6}:      "426x240 256x144 ",
		{360, 640, 0, 1e6}:        "240x426 144x256 ",
		{720, 576, 16.0 / 9, 4e6}: "426x240 256x144 ",
		{160, 90, 0, 1e6}:         "",
		{}:                        "",
	} {
		got := ""
		for _, r := range l.Below(source) {
			got += fmt.Sprintf("%dx%d ", r.Width, r.Height)
		}
		if got != want {
			t.Errorf("%v: %s, want %s", source, got, want)
		}
	}
}

func TestNeverLargerThanTheSource(t *testing.T) {
	l, _ := Parse(Default)
	random := rand.New(rand.NewPCG(1, 1))
	for range 10_000 {
		s := Source{random.IntN(2000), random.IntN(2000), []float64{0, random.ExpFloat64(), 1e300}[random.IntN(3)], 1 + random.IntN(5e6)}
		for _, r := range l.Below(s) {
			if r.Width > s.Width || r.Height > s.Height || r.Bitrate >= s.Bitrate || r.Width%2+r.Height%2 != 0 || min(r.Width, r.Height) != r.Lines {
				t.Fatalf("%+v for %+v", r, s)
			}
		}
	}
}

func TestFallbacks(t *testing.T) {
	l, _ := Parse(Default)
	for source, want := range map[Source]string{
		{1920, 1080, 0, 1e5}:      "1920x1080:4980k 1280x720:2500k 854x480:1000k 426x240:400k 256x144:150k ",
		{854, 480, 0, 9e6}:        "854x480:1000k 428x240:400k 256x144:150k ",
		{720, 576, 16.0 / 9, 4e6}: "1024x576:1710k 426x240:400k 256x144:150k ",
		{181, 321, 1e300, 0}:      "180x320:240k ",
		{}:                        "",
	} {
		got := ""
		for _, r := range l.Fallbacks(source) {
			got += fmt.Sprintf("%dx%d:%dk ", r.Width, r.Height, r.Bitrate/1000)
		}
		if got != want {
			t.Errorf("%v: %s, want %s", source, got, want)
		}
	}
	if got := Ladder(nil).Fallbacks(Source{Width: 64, Height: 64}); got != nil {
		t.Errorf("an empty ladder has %v", got)
	}
}
