//go:build e2e

package access

import "strings"

// tryPages asks for the list of streams with the key of each account, and for titles with some tokens.
func (w *world) tryPages(tokens []*credential) {
	for _, reader := range w.accounts {
		page := get(strings.Replace(w.api, "//", "//:"+reader.key+"@", 1)+"/account/streams", "")
		for _, a := range w.accounts {
			for _, s := range a.streams {
				listed, own := strings.Contains(page, s.id), a == reader && !a.deleted && !s.deleted
				if listed && !own {
					w.t.Fatalf("LEAK: the page of %s lists %s", reader.scope, s.id)
				}
				if page != "" && own && !listed {
					w.t.Fatalf("the page of %s lacks %s", reader.scope, s.id)
				}
			}
		}
	}
	for _, c := range tokens {
		for _, s := range c.stream.account.streams {
			mayKnow := !s.deleted && (s.public || s == c.stream && !c.publisher)
			if !mayKnow && get(w.api+"/watch/"+s.id+"/title", c.jwt) != "" {
				w.t.Fatalf("LEAK: the token %s gets the title of %s", c.id, s.id)
			}
		}
	}
}
