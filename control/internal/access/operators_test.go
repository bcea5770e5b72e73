package access

import (
	"cmp"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestParseOperators(t *testing.T) {
	const key = "ok_0123456789abcdef"
	for _, tc := range []struct{ doc, want string }{
		{key, "key " + Hash(key)[:8] + " administer"},
		{"an old key with spaces", "key " + Hash("an old key with spaces")[:8] + " administer"},
		{key + " anna read", "anna read"},
		{"0123456789abcdef dora read # not made by us", "dora read"},
		{"0123456789abcdef dora reed", "want a name and a role"},
		{"three-words with spaces", "key " + Hash("three-words with spaces")[:8] + " administer"},
		{key + " # anna", "key " + Hash(key)[:8] + " administer"},
		{key + " anna", "want a name and a role"},
		{key + " anna admin", "want a name and a role"},
		{key + " anna read\n" + key + " anna administer", "line 2: an earlier line"},
		{"ok_short anna read", "a key of 8 bytes"},
		{"# nothing", "no key"},
	} {
		all, err := parseOperators([]byte(tc.doc))
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = all[0].Name + " " + string(all[0].Role)
		}
		if !strings.Contains(got, tc.want) || strings.Contains(got, "0123456789") {
			t.Errorf("%s: %s, want %s", tc.doc, got, tc.want)
		}
	}
}

func TestDeletedKeyOpensNothing(t *testing.T) {
	const anna, bert = "ok_0123456789abcdef", "ok_fedcba9876543210"
	for doc, bertStays := range map[string]bool{"": false, "# nobody": false, "ok_typo\n" + bert + " bert read": true, "no file": false} {
		name := filepath.Join(t.TempDir(), "operator.key")
		var operators Operators
		if err := cmp.Or(os.WriteFile(name, []byte(anna+"\n"+bert), 0o600), operators.Open(t.Context(), name, slog.New(slog.DiscardHandler))); err != nil {
			t.Fatal(err)
		}
		err := os.WriteFile(name, []byte(doc), 0o600)
		if doc == "no file" {
			err = os.Remove(name)
		}
		if err != nil || operators.Reload(t.Context()) == nil || operators.Refused() == "" {
			t.Fatalf("%q: %v, or the mistake is not reported", doc, err)
		}
		_, hasAnna := operators.Find(anna)
		if _, hasBert := operators.Find(bert); hasAnna || hasBert != bertStays {
			t.Errorf("%q: the deleted key works: %t; the other: %t", doc, hasAnna, hasBert)
		}
	}
}
