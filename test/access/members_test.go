//go:build e2e

package access

import (
	"regexp"
	"strings"
)

// posterAddress is the end of a thumbnail's address, from its account on.
var posterAddress = regexp.MustCompile(`/tn_[^"]*/thumbnail\.jpg`)

// tryFleetCalls makes the calls of operators, members and services with the credentials of customers, and asks for
// their watch pages.
func (w *world) tryFleetCalls(tokens []*credential) {
	keys := []string{""}
	for _, c := range tokens[max(len(tokens)-2, 0):] {
		keys = append(keys, c.jwt)
	}
	for _, a := range w.accounts {
		keys = append(keys, a.key)
		for _, s := range a.streams {
			page := get(w.api+"/watch/"+s.id, "")
			if s.public && !s.deleted { // its poster is at its public address, which any viewer is told
				page = posterAddress.ReplaceAllString(page, "/thumbnail.jpg")
			}
			if strings.Contains(page, a.scope) || strings.Contains(page, "eyJ") {
				w.t.Fatalf("LEAK: the watch page of %s has its account or a token", s.id)
			}
		}
	}
	w.tryPages(tokens[max(len(tokens)-2, 0):])
	for _, key := range keys {
		for _, call := range []string{"POST members/tickets", "POST members/check-in", "GET members", "DELETE members/a", "GET prices", "PATCH prices/a", "DELETE prices/a", "POST fleet/services/a/report", "POST fleet/poll", "POST fleet/upload", "GET fleet/services", "DELETE fleet/services/hls"} {
			method, path, _ := strings.Cut(call, " ")
			// Many wrong keys get 429 in place of 401.
			if _, err := request(method, w.api+"/v1/"+path, key, ""); err == nil || !strings.Contains(err.Error(), ": 401 ") && !strings.Contains(err.Error(), ": 429 ") {
				w.t.Fatalf("LEAK: %s with the credential %.3s…: %v", call, key, err)
			}
		}
	}
}
