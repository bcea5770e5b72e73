package memberconf

import (
	"strings"
	"testing"
)

func TestValidate(t *testing.T) {
	api := API{URL: "https://api.example/", KeyFile: "meter.key"}
	for _, c := range []struct {
		cfg  Config
		api  API
		want string
	}{
		{Config{}, API{}, ""},
		{Config{ID: "in-1", Region: "east", URLs: []string{"srt://h:8890", "https://h/whip/"}}, api, ""},
		{Config{Region: "east"}, api, "member.id"},
		{Config{ID: "a/b", Region: "East"}, API{}, "member.id member.region api.url api.key_file"},
		{Config{ID: "a", URLs: []string{"h:1935", "rtmp://h", "https://u:secret@h/", "srt://h?passphrase=secret", "%"}}, api, strings.Repeat("member.urls ", 5)},
	} {
		var keys []string
		for _, p := range c.cfg.Validate(c.api, "srt") {
			if keys = append(keys, p.Key); strings.Contains(p.Text, "secret") {
				t.Errorf("%s shows a secret", p.Text)
			}
		}
		if strings.Join(keys, " ") != strings.TrimSpace(c.want) {
			t.Errorf("%+v has problems at %v, want %s", c.cfg, keys, c.want)
		}
	}
}
