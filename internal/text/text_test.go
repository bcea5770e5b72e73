package text

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"testing"
	"unicode/utf16"
)

// written is text as an editor saves it in UTF-16.
func written(s string, order binary.AppendByteOrder) []byte {
	var out []byte
	for _, u := range utf16.Encode([]rune(s)) {
		out = order.AppendUint16(out, u)
	}
	return out
}

func TestDecode(t *testing.T) {
	const plain = "a = \"Zürich 😀\"\r\nb = 1\n"
	for name, doc := range map[string][]byte{
		"plain": []byte(plain), "marked": []byte("\ufeff" + plain),
		"UTF-16LE": written("\ufeff"+plain, binary.LittleEndian), "UTF-16BE": written("\ufeff"+plain, binary.BigEndian),
		"unmarked UTF-16LE": written(plain, binary.LittleEndian), "unmarked UTF-16BE": written(plain, binary.BigEndian),
	} {
		if got := Decode(doc); string(got) != plain {
			t.Errorf("%s: Decode = %q", name, got)
		}
	}
	if got := Decode([]byte("a\rb\r")); string(got) != "a\nb\n" {
		t.Errorf("Decode of lines that end with carriage returns = %q", got)
	}
	for _, doc := range []string{
		"", "\xff", "\xff\xfe\x00\x00a\x00\x00\x00", "\xff\xfe\x00\xd8a\x00", "\xef\xbb\xbf\xff", "\x00\x01\x00\x00", "\x00\r\xff", "Z\xfcrich",
	} {
		if got := Decode([]byte(doc)); string(got) != doc {
			t.Errorf("Decode(%q) = %q, want it as it is", doc, got)
		}
	}
}

func TestCheck(t *testing.T) {
	if err := Check([]byte("Zürich\n�")); err != nil { // U+FFFD itself is a character
		t.Error(err)
	}
	if err := Check([]byte("a\nZ\xfcrich")); err == nil || !strings.HasPrefix(err.Error(), "line 2, column 2: byte 0xfc is no UTF-8") {
		t.Errorf("Check = %v", err)
	}
}

func TestJSONSaysWhere(t *testing.T) {
	for doc, want := range map[string]string{
		"[\n  1,\n]\n":     "line 3, column 1: nothing follows the comma before ]: take it out",
		"{\"a\": 1, }":     "line 1, column 10: nothing follows the comma before }: take it out",
		"[\n1 // one\n]":   "line 2, column 3: JSON has no comments",
		"['a']":            "line 1, column 2: text stands in double quotes",
		"[“a”]":            "line 1, column 2: found the typographic quote “, want a plain one: \"",
		"[\u00a01]":        "line 1, column 2: found a space of another kind (U+00A0), want a plain one",
		"[\n\"a\"\n\"b\"]": "line 3, column 1: invalid character '\"' after array element",
		"[1,\n":            "line 1, column 4: the file ends too early: a bracket or a quote is not closed",
		"":                 "line 1, column 1: the file is empty",
		"\ufeff[\n1 2]":    "line 2, column 3: invalid character '2' after array element",
		"# Peers\n[\"a\"]": "line 1, column 1: JSON has no comments",
		"[\"a\"] [\"b\"]":  "line 1, column 7: invalid character '[' after top-level value",
		"[\"a\nb\"]":       "line 1, column 4: invalid character '\\n' in string",
		`["C:\peers"]`:     "line 1, column 5: invalid escape sequence `\\p` in string",
	} {
		var into any
		if err := JSON([]byte(doc), &into); err == nil || err.Error() != want {
			t.Errorf("JSON(%q) = %v, want %q", doc, err, want)
		}
	}
	var list []string
	if err := JSON(written("\ufeff[\"a\"]\r\n", binary.LittleEndian), &list); err != nil || len(list) != 1 {
		t.Errorf("JSON in UTF-16 = %q, %v", list, err)
	}
	if _, ok := JSON([]byte(`{}`), &list).(*json.UnmarshalTypeError); !ok {
		t.Error("JSON of another type gives another error than json.Unmarshal")
	}
}

func TestTrim(t *testing.T) {
	for _, s := range []string{"x y", " x y\t\r\n", "\u00a0x y\u202f", "\ufeffx y\u200b", "\u3000x y"} {
		if got := Trim(s); got != "x y" {
			t.Errorf("Trim(%q) = %q", s, got)
		}
	}
}

func TestWebURL(t *testing.T) {
	for _, s := range []string{"http://a/", " HTTPS://a:1/b?c#d\n"} {
		if u, err := WebURL(s); err != nil || u.Host == "" {
			t.Errorf("WebURL(%q) = %v, %v", s, u, err)
		}
	}
	for _, s := range []string{"", "a", "a:1", "ftp://a/", "https://", "https://:1/", "https://a:b/?jwt=s3cret"} {
		if u, err := WebURL(s); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("WebURL(%q) = %v, %v, want an error without the URL", s, u, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00"))
	f.Add([]byte("\xef\xbb\xbfa\r"))
	f.Fuzz(func(t *testing.T, doc []byte) {
		got := Decode(doc)
		if Check(doc) == nil && bytes.IndexByte(doc, 0) < 0 && Check(got) != nil {
			t.Errorf("Decode(%q) = %q, which is no text any more", doc, got)
		}
	})
}

func TestFileName(t *testing.T) {
	for _, name := range []string{"key.jwk", "/run/secrets/moqmesh_operator_key", "meter.key", "./a", "keys", "relay-configuration", `C:\keys\meter`, ""} {
		if got := FileName(name); got != name {
			t.Errorf("FileName(%q) = %q", name, got)
		}
	}
	for _, secret := range []string{
		"eyJhbGciOiJIUzI1NiIsImtpZCI6IjEifQ.eyJwdXQiOlsiIl19.c2lnbmF0dXJl", `{"kty":"oct","k":"c2VjcmV0"}`, "ok_ABCDEFGHIJ", "9f86d081884c7d65", "IFBEGRCFIZDUQSKKJNGE2TSPKB",
		"postgres://u:secret@h/db", "https://hooks.example/secret",
	} {
		err := FileError(&fs.PathError{Op: "open", Path: secret, Err: fs.ErrNotExist})
		if strings.Contains(err.Error(), secret) || !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("FileError shows %q: %v", secret, err)
		}
	}
}
