// Package ladder decides which renditions a transcoder offers for a broadcast.
package ladder

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Default is the ladder that needs no settings. Each step has about 40 % of the bitrate of the one above.
var Default = []string{"720p:2500k", "480p:1000k", "240p:400k", "144p:150k"}

const (
	maxSteps               = 8
	minLines, maxLines     = 32, 2160
	minBitrate, maxBitrate = 10_000, 50_000_000
	// worthwhile is the largest share of the source's bitrate at which a step helps a viewer who cannot get the source.
	worthwhile = 0.7
)

// Step is one quality of video.
type Step struct {
	Lines   int // of the picture's shorter side
	Bitrate int // bits per second
}

// Name is what playlists and menus call the step, such as "480p".
func (s Step) Name() string { return strconv.Itoa(s.Lines) + "p" }

// Ladder is a list of steps, the largest first.
type Ladder []Step

var stepForm = regexp.MustCompile(`^(\d{1,4})p?\s*:\s*(\d+(?:\.\d+)?)\s*([km])$`)

// Parse reads steps such as "480p:1000k" or "720p:2.5M", in any order.
func Parse(steps []string) (l Ladder, err error) {
	if len(steps) > maxSteps {
		return nil, fmt.Errorf("want at most %d steps", maxSteps)
	}
	for _, text := range steps {
		step, err := parseStep(text)
		if err != nil {
			return nil, fmt.Errorf("found %.40q, %w", text, err)
		}
		if slices.ContainsFunc(l, func(s Step) bool { return s.Lines == step.Lines }) {
			return nil, fmt.Errorf("found %s twice, want one step of each size", step.Name())
		}
		l = append(l, step)
	}
	slices.SortFunc(l, func(a, b Step) int { return cmp.Compare(b.Lines, a.Lines) })
	return l, nil
}

func parseStep(text string) (Step, error) {
	parts := stepForm.FindStringSubmatch(strings.ToLower(strings.TrimSpace(text)))
	if parts == nil {
		return Step{}, fmt.Errorf("want a size, and a bitrate in k or M, such as %q", Default[1])
	}
	lines, _ := strconv.Atoi(parts[1])
	bitrate, _ := strconv.ParseFloat(parts[2], 64)
	bitrate *= map[string]float64{"k": 1e3, "m": 1e6}[parts[3]]
	switch {
	case lines < minLines || lines > maxLines || lines%2 != 0:
		return Step{}, fmt.Errorf("want an even size from %dp to %dp", minLines, maxLines)
	case bitrate < minBitrate || bitrate > maxBitrate:
		return Step{}, fmt.Errorf("want a bitrate from %dk to %dM", minBitrate/1000, maxBitrate/1_000_000)
	}
	return Step{lines, int(math.Round(bitrate))}, nil
}

// Source is the video that renditions are made of.
type Source struct {
	Width, Height int
	Aspect        float64 // of the picture as it is shown; 0 = its pixels are square
	Bitrate       int     // 0 = unknown
}

// Rung is a step with the size that it has for one source. Its pixels are square.
type Rung struct {
	Step
	Width, Height int
}

// Below returns the steps that are no larger than a source, and need clearly less bandwidth.
func (l Ladder) Below(s Source) (rungs []Rung) {
	if s.Width <= 0 || s.Height <= 0 {
		return nil
	}
	aspect := cmp.Or(s.Aspect, float64(s.Width)/float64(s.Height))
	for _, step := range l {
		width, height := even(float64(step.Lines)*max(aspect, 1)), even(float64(step.Lines)/min(aspect, 1))
		fits := width <= float64(s.Width) && height <= float64(s.Height)
		saves := float64(step.Bitrate) <= worthwhile*float64(s.Bitrate) || s.Bitrate <= 0 && step.Lines < min(s.Width, s.Height)
		if fits && saves {
			rungs = append(rungs, Rung{step, int(width), int(height)})
		}
	}
	return rungs
}

// even rounds to a size that 4:2:0 can have.
func even(size float64) float64 { return 2 * math.Round(size/2) }
