package web

import (
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestOpenFindingExplainsTheHeadline(t *testing.T) {
	for name, c := range map[string]struct {
		summaries []string // of the findings, oldest first
		open      int      // among the newest
	}{
		"the newest":          {[]string{"other", "headline"}, 0},
		"an earlier one":      {[]string{"headline", "headline", "other"}, 1},
		"one that is too old": {append([]string{"headline"}, slices.Repeat([]string{"other"}, shownFindings)...), 0},
	} {
		v := answerView{Answer: apitypes.Answer{Summary: "headline"}}
		for _, summary := range c.summaries {
			v.Findings = append(v.Findings, apitypes.Finding{Summary: summary})
		}
		for i, f := range slices.Concat(v.Newest(), v.Older()) {
			if f.Open != (i == c.open) {
				t.Errorf("%s: finding %d is open: %t", name, i, f.Open)
			}
		}
	}
}
