package ingest

import "testing"

func TestInnerURL(t *testing.T) {
	c := Config{ConnectInner: []string{"https://relay.example = tcp://127.0.0.1:4444"}}
	for named, want := range map[string]string{
		"https://relay.example/tn_a":     "tcp://127.0.0.1:4444/tn_a",
		"https://relay.example.net/tn_a": "https://relay.example.net/tn_a",
	} {
		if got := c.innerURL(named); got != want {
			t.Errorf("innerURL(%q) = %q, want %q", named, got, want)
		}
	}
	for _, entry := range []string{"", "https://a/", "https://a/=b", "https://a/=unix:///s", "https://a/=https://b/?jwt=x"} {
		if _, _, err := parseInner(entry); err == nil {
			t.Errorf("%q is accepted", entry)
		}
	}
}
