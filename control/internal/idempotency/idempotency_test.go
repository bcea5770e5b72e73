package idempotency

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// keys are values of the header with the keys that they mean; "" = refused.
var keys = map[string]string{
	`8e03978e-40d5`: `8e03978e-40d5`, `"8e03978e-40d5"`: `8e03978e-40d5`, `"a \"b\" \\"`: `a "b" \`, `a"b`: `a"b`,
	strings.Repeat("k", MaxKey): strings.Repeat("k", MaxKey), strings.Repeat("k", MaxKey+1): "",
	``: "", `""`: "", `"`: "", `"a`: "", `"a\`: "", `"a\b"`: "", `"a", "b"`: "", "ü": "", "a\tb": "",
}

func TestParseKey(t *testing.T) {
	for value, want := range keys {
		if got, err := ParseKey(value); got != want || (err != nil) != (want == "") {
			t.Errorf("ParseKey(%q) = %q, %v, want %q", value, got, err, want)
		}
	}
}

// FuzzParseKey: a key that is accepted means the same in quotes, and opens what it has sealed.
func FuzzParseKey(f *testing.F) {
	for value := range keys {
		f.Add(value, []byte(`{"b":[1e3,null],"a":"x"}`))
	}
	f.Fuzz(func(t *testing.T, value string, body []byte) {
		key, err := ParseKey(value)
		if err != nil {
			return
		}
		quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(key) + `"`
		if again, err := ParseKey(quoted); again != key {
			t.Fatalf("ParseKey(%q) = %q, %v, want %q", quoted, again, err, key)
		}
		r := Request{Key: key, Body: body}
		sealed, err := r.Seal([]byte("answer"))
		if err != nil {
			t.Fatal(err)
		}
		r.Body = canonical(body)
		if got, err := r.Open(sealed); string(got) != "answer" {
			t.Fatalf("Open = %q, %v", got, err)
		}
	})
}

func TestOnlyTheSameRequestOpensAnAnswer(t *testing.T) {
	first := Request{
		Caller: "tn_a", Credential: "ak_" + strings.Repeat("x", 69), Key: "k", Path: "/v1/streams",
		Query: url.Values{"scope": {"tn_a"}}, Body: []byte(`{"a":9007199254740993,"b":true}`),
	}
	sealed, err := first.Seal([]byte("sk_secret"))
	if err != nil {
		t.Fatal(err)
	}
	respelled := first
	respelled.Body = []byte(` { "b": true, "a": 9007199254740993 }`)
	if got, err := respelled.Open(sealed); string(got) != "sk_secret" {
		t.Errorf("Open = %q, %v", got, err)
	}
	stored := sha256.Sum256([]byte(first.Credential))
	for name, change := range map[string]func(*Request){
		"caller":          func(r *Request) { r.Caller = "tn_b" },
		"credential":      func(r *Request) { r.Credential += "y" },
		"stored hash":     func(r *Request) { r.Credential = string(stored[:]) },
		"the hash in hex": func(r *Request) { r.Credential = hex.EncodeToString(stored[:]) },
		"key":             func(r *Request) { r.Key = "l" },
		"path":            func(r *Request) { r.Path = "/v1/webhooks" },
		"query":           func(r *Request) { r.Query = nil },
		"body":            func(r *Request) { r.Body = []byte(`{"a":9007199254740992,"b":true}`) },
	} {
		other := first
		change(&other)
		if got, err := other.Open(sealed); !errors.Is(err, ErrReused) {
			t.Errorf("another %s: Open = %q, %v", name, got, err)
		}
	}
}

func TestRequestsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running Running
		begin := func(id string) (func(), error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return running.Begin(ctx, id)
		}
		end, err := begin("a")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := begin("a"); !errors.Is(err, ErrInProgress) {
			t.Errorf("beside the first: %v", err)
		}
		time.AfterFunc(time.Second, end)
		for _, id := range []string{"b", "a"} {
			end, err := begin(id)
			if err != nil {
				t.Fatalf("%s: %v", id, err)
			}
			end()
		}
		if len(running.ends) != 0 {
			t.Errorf("%d entries are left", len(running.ends))
		}
	})
}
