package config

import (
	"strings"
	"testing"
)

func TestEditorSet(t *testing.T) {
	for name, c := range map[string]struct{ before, after string }{
		"empty file":      {"", "[archive]\ns3.url = \"new\"\n"},
		"other table":     {"# mine\n[hls]\na = 1\n", "# mine\n[hls]\na = 1\n\n[archive]\ns3.url = \"new\"\n"},
		"no last newline": {"port = 1", "port = 1\n[archive]\ns3.url = \"new\"\n"},
		"its table":       {"[archive] # disk\na = [\n1] # one\n\n# next\n[hls]\n", "[archive] # disk\na = [\n1] # one\ns3.url = \"new\"\n\n# next\n[hls]\n"},
		"Windows":         {"\ufeff[archive]\r\n", "[archive]\r\ns3.url = \"new\"\r\n"},
		"subtable":        {"[archive]\n[archive.s3]\nrole = true\n", "[archive]\n[archive.s3]\nrole = true\nurl = \"new\"\n"},
		"dotted keys":     {"archive.a = 1\n", "archive.s3.url = \"new\"\narchive.a = 1\n"},
		"inline table":    {"archive = { a = 1 }\n", "archive = { s3.url = \"new\", a = 1 }\n"},
		"existing key":    {"[archive]\ns3.url = 'old' # why\n", "[archive]\ns3.url = \"new\" # why\n"},
	} {
		e, err := NewEditor("up.toml", []byte(c.before))
		if err == nil {
			err = e.Set("archive.s3.url", "new")
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := string(e.Bytes()); got != c.after {
			t.Errorf("%s: got %q, want %q", name, got, c.after)
		}
	}
}

func TestEditorRefusesWhatIsInTheWay(t *testing.T) {
	e, err := NewEditor("up.toml", []byte("archive = 1\n"))
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Set("archive.folder", "/a"); err == nil || string(e.Bytes()) != "archive = 1\n" {
		t.Errorf("got %q, %v", e.Bytes(), err)
	}
}

func TestEditorReplaceStrings(t *testing.T) {
	e, err := NewEditor("up.toml", []byte("# /old\na = '/old/a'\n[t]\nb = [\"/old/b\", 1, { c = '''/old/c''' }]\nd = 'x'\n"))
	if err != nil {
		t.Fatal(err)
	}
	err = e.ReplaceStrings(func(key, value string) string { return strings.Replace(value, "/old", `/"`+key, 1) })
	want := "# /old\na = \"/\\\"a/a\"\n[t]\nb = [\"/\\\"t.b/b\", 1, { c = \"/\\\"t.b.c/c\" }]\nd = 'x'\n"
	if got := string(e.Bytes()); err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
