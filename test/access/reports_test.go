//go:build e2e

package access

import (
	"fmt"
	"strings"
	"time"
)

// tryReports: "A report counts only for its token's stream and subject."
func (t *trial) tryReports() {
	c, streams := t.token, []*stream{t.token.stream}
	for _, a := range t.accounts {
		if len(a.streams) > 0 {
			streams = append(streams, a.streams[len(a.streams)-1])
		}
	}
	for _, s := range streams {
		report := fmt.Sprintf(`e=t,sid="access",sta=a,ts=%d,v=2`, time.Now().UnixMilli())
		_, err := request("POST", t.api+"/v1/play/"+s.id+"/reports", c.jwt, report)
		switch {
		case err == nil && s != c.stream:
			t.t.Errorf("LEAK: %s has reported about the stream %s (%s)", c, s.name, s.id)
		case !strings.Contains(fmt.Sprint(err), ": 429 "): // all tokens share one address, whose limit comes before the token
			t.expect("report", s.id, err == nil, s == c.stream && c.valid() && !c.publisher)
		}
	}
}
