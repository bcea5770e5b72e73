package expiry

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

func token(claims string) string {
	return "eyJhbGciOiJIUzI1NiJ9." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
}

func TestTokens(t *testing.T) {
	for value, want := range map[string]int{
		"https://relay.example/?jwt=" + token(`{"exp":5}`) + "&cost=1":  1,
		"cam?token=" + token(`{"exp":5.5}`) + "=rtsp://camera.example/": 1,
		token(`{}`): 0, token(`{"exp":"soon"}`): 0, token("no JSON"): 0, "eyJ..": 0,
	} {
		if found := Tokens("key", value); len(found) != want || want > 0 && found[0].NotAfter.Unix() != 5 {
			t.Errorf("Tokens(%q) = %v, want %d that expire at 5", value, found, want)
		}
	}
}

// Warnings begin three days ahead, come daily, and end when the file is replaced.
func TestWarningsOverTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		file, log := filepath.Join(t.TempDir(), "token"), new(testlog.Log)
		renew := func() {
			if err := os.WriteFile(file, []byte(token(fmt.Sprintf(`{"exp":%d}`, time.Now().Add(10*day).Unix()))), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		after := func(wait time.Duration, soon, expired int) {
			t.Helper()
			time.Sleep(wait)
			if log.Count("expires soon") != soon || log.Count("has expired") != expired {
				t.Fatalf("want %d warnings before the expiry and %d after it:\n%s", soon, expired, log)
			}
		}
		renew()
		watch := Watch{List: func() []Credential { return TokenFile("key", file) }, Log: log.Logger()}
		go func() { _ = watch.Run(t.Context()) }()
		after(7*day-time.Minute, 0, 0)
		after(time.Hour, 1, 0)
		after(3*day, 3, 1)
		renew()
		after(5*day, 3, 1)
	})
}
