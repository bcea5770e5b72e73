package fleet

import (
	"strings"
	"testing"
)

func TestAPIURLs(t *testing.T) {
	const rest = `, "home": "a", "regions": [{"id": "a", "origin": {"id": "a", "url": "https://a.example/", "viewers": true}}]}`
	for list, want := range map[string]string{
		`["https://a.example", " https://b.example:8443/api/ ", "https://a.example/"]`: "https://a.example/ https://b.example:8443/api/",
		`["http://a.example/"]`: "api_urls: https:// only",
		`[1]`:                   "an entry of api_urls",
		`"https://a.example/"`:  "api_urls",
		`[` + strings.Repeat(`"https://a.example/",`, maxAPIs) + `"https://b.example/"]`: "want at most 8",
	} {
		f, err := Parse([]byte(`{"api_urls": ` + list + rest))
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && strings.Join(f.APIs, " ") != want {
			t.Errorf("%s: %+v, %v; want %q", list, f, err, want)
		}
	}
}
