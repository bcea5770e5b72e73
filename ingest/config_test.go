package ingest

import (
	"slices"
	"testing"
)

// TestValidate: each setting that is wrong or missing is named.
func TestValidate(t *testing.T) {
	for name, tc := range map[string]struct {
		c    Config
		want []string
	}{
		"a relay":         {Config{Connect: "https://relay.example/", RTMP: ":1935"}, nil},
		"an API":          {Config{API: "https://api.example/", WHIP: ":8889"}, nil},
		"nothing":         {Config{}, []string{"connect.urls", "rtmp"}},
		"no URLs":         {Config{Connect: "relay", API: "api.url", RTMP: ":1935"}, []string{"connect.urls", "api.url"}},
		"a wrong relay":   {Config{Connect: "relay", API: "https://api.example/", RTMP: ":1935"}, []string{"connect.urls"}},
		"WHIP in part":    {Config{Connect: "https://relay.example/", RTMP: ":1935", WHIPUDP: ":8889"}, []string{"whip"}},
		"RTMPS alone":     {Config{Connect: "https://relay.example/", RTMPS: ":1936"}, []string{"rtmps"}},
		"half a secret":   {Config{Connect: "https://relay.example/", WHIP: ":8889", TLS: TLS{Cert: []string{"a"}}}, []string{"tls.cert"}},
		"a token for all": {Config{Connect: "https://relay.example/", SRT: ":8890", SRTStreamID: "cam?token=a"}, []string{"srt_passphrase"}},
		"a key for all":   {Config{API: "https://api.example/", SRT: ":8890", SRTStreamID: "sk_1"}, []string{"srt_passphrase"}},
		"a local key":     {Config{API: "https://api.example/", SRT: "127.0.0.1:8890", SRTStreamID: "sk_1"}, nil},
		"a short secret":  {Config{Connect: "https://relay.example/", SRT: ":8890", SRTPassphrase: "short"}, []string{"srt_passphrase"}},
	} {
		var got []string
		for _, p := range tc.c.Validate() {
			got = append(got, p.Key)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: problems with %q, want %q", name, got, tc.want)
		}
	}
}
