package conf

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
)

func TestDestinations(t *testing.T) {
	for entry, want := range map[string]Destination{
		"cam.hang=rtmp://a.example/live2/KEY":       {"cam.hang", "rtmp://a.example/live2", "KEY", "a.example"},
		" /a/cam = rtmps://a:443/x/y/KEY?s=1/2&t=3": {"a/cam", "rtmps://a:443/x/y", "KEY?s=1/2&t=3", "a:443"},
		"cam=rtmp://a/live2?backup=1/KEY":           {"cam", "rtmp://a/live2?backup=1", "KEY", "a"},
		"cam=rtmp://a/live#b/KEY":                   {"cam", "rtmp://a/live", "b/KEY", "a"},
		"cam=rtmp://a/cam?token=KEY":                {"cam", "rtmp://a/cam?token=KEY", "", "a"},
	} {
		if got, err := (Push{To: []string{entry}}).Destinations(); err != nil || got[0] != want {
			t.Errorf("%q: %+v, %v", entry, got, err)
		}
	}
}

func TestProblemsNameTheKeyAndNoSecret(t *testing.T) {
	for args, key := range map[string]string{
		"--push rtmp://a/live/SECRET?x=1":                                  "--push",
		"--push cam=https://a/live/SECRET":                                 "--push",
		"--push cam=rtmp://a:SECRET/live/x":                                "--push",
		"--push a=rtmp://a/live/SECRET --push b=rtmp://a/live/SECRET":      "--push",
		"--push live/*=rtmp://a/live/SECRET":                               "not a pattern",
		"--push cam=rtmp://user:SECRET@a/live/x":                           "not supported",
		"--record a/**/**":                                                 "--record",
		"--s3-url https://k:SECRET@a/b --s3-role":                          "--s3-url",
		"--s3-url https://a/b --s3-secret-key SECRET":                      "s3.access_key",
		"--s3-url https://a/b --s3-access-key k":                           "s3.secret_key",
		"--s3-twins https://a/b":                                           "s3.url",
		"--s3-url https://a/b --s3-role --s3-twins https://k:SECRET@a/c":   "--s3-twins",
		"--s3-url https://a/b --s3-role --s3-twins https://a/b/two":        "needs a dot",
		"--api-url https://api.example/":                                   "api.key_file",
		"--auth-scope-file scope.json":                                     "api.url",
		"--listen :8891":                                                   "auth.key",
		"--connect relay.example?jwt=SECRET --connect-tls-fingerprint 123": "--connect-tls-fingerprint",
	} {
		sources := config.Sources{Args: strings.Fields("--connect https://relay.example/ --folder x " + args), Env: func(string) (string, bool) { return "", false }}
		_, _, err := Schema().Load(sources, func(c *Config, _ *config.Report) config.Problems { return c.Validate() })
		if err == nil || !strings.Contains(err.Error(), key) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v, want a problem of %s", args, err, key)
		}
	}
}

func TestTwinsCanShareOneList(t *testing.T) {
	list := []string{"https://s3.example/b/", "https://s3.example/b/server.2"}
	first := S3{URL: "http://10.0.0.1/b", Region: DefaultRegion, Role: true, Twins: list}
	second := first
	second.URL = list[1]
	for own, other := range map[*S3]S3{&first: second, &second: first} {
		got := own.OtherPrefixes()
		if len(own.validate()) > 0 || len(got) != 1 || got[0].Tag() != other.Tag() || got[0].Tag() == own.Tag() {
			t.Errorf("%s reads %+v: %v", own.URL, got, own.validate())
		}
	}
}
