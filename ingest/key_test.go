package ingest

import (
	"net/url"
	"testing"
)

func TestStreamKey(t *testing.T) {
	for in, want := range map[string][2]string{
		"rtmp://host/live/cam?token=abc":     {"cam", "abc"},
		"rtmp://host:1935/live/room/cam":     {"room/cam", ""},
		"rtmp://host/cam?token=abc":          {"cam", "abc"},
		"rtmp://host/live/cam?user=u&pass=p": {"cam", "p"},
		"rtmp://host/":                       {"", ""},
	} {
		u, err := url.Parse(in)
		if err != nil {
			t.Fatal(err)
		}
		if name, token := streamKey(u); name != want[0] || token != want[1] {
			t.Errorf("%s is %q with %q, want %q", in, name, token, want)
		}
	}
}

func TestStreamID(t *testing.T) {
	type id struct {
		name, token string
		publish     bool
	}
	for in, want := range map[string]id{
		"cam":                         {"cam", "", true},
		"cam?token=abc":               {"cam", "abc", true},
		"publish:room/cam":            {"room/cam", "", true},
		"publish:cam:abc":             {"cam", "abc", true},
		"publish:cam:user:abc":        {"cam", "abc", true},
		"#!::r=cam,m=publish,s=abc":   {"cam", "abc", true},
		"#!::u=me,r=room/cam":         {"room/cam", "", true},
		"#!::u=cam,s=abc":             {"cam", "abc", true},
		"#!::r=cam,m=request":         {"cam", "", false},
		"publish:cam?token=abc":       {"cam", "abc", true},
		"#!::r=cam?jwt=abc,m=publish": {"cam", "abc", true},
		"%23!%3A%3Ar=cam,s=abc":       {"cam", "abc", true},
		"read:cam":                    {"", "", false},
		"":                            {"", "", true},
	} {
		if name, token, publish := streamID(in); (id{name, token, publish}) != want {
			t.Errorf("%q is %q, %q, %v, want %+v", in, name, token, publish, want)
		}
	}
}
