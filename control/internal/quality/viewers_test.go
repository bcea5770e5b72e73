package quality

import (
	"strings"
	"time"
)

func testSearch(r *rig) {
	id := r.stream("tn_a")
	for n, name := range []string{"gina", "GINger", "regina", "50%", "500", "a_b", "axb", `c\d`, "hi!", "Émile"} {
		r.add(id, session(r.now.Add(-time.Duration(n)*time.Second), name, nil))
	}
	r.flush()
	for prefix, want := range map[string]string{
		"gIn": "gina GINger", "ina": "", "50%": "50%", "A_": "a_b", `C\`: `c\d`, "hi!": "hi!", "ÉM": "Émile", "ém": "",
	} {
		var names []string
		for f := (Filter{Prefix: prefix, Limit: 1}); ; {
			page, next, err := r.reader.Viewers(r.t.Context(), id, r.last(Keep), f)
			r.must(err)
			for _, v := range page {
				names = append(names, v.Subject)
			}
			if next == "" {
				break
			}
			f.After = next
		}
		if got := strings.Join(names, " "); got != want {
			r.t.Errorf("%s finds %q, want %q", prefix, got, want)
		}
	}
}
