package control

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

	"github.com/moqmesh/moqmesh/internal/text"
)

// PostgreSQL rejects text with a zero byte or invalid UTF-8. In JSON both become U+FFFD, and requests with either in
// the URL or credential are refused.

// formats reads and writes JSON.
func formats() map[string]huma.Format {
	f := huma.Format{Marshal: marshal, Unmarshal: unmarshal}
	return map[string]huma.Format{"application/json": f, "json": f}
}

// marshal returns encoding errors, over which huma panics, but not write errors of clients that disconnected.
func marshal(w io.Writer, v any) error {
	var b bytes.Buffer
	err := huma.DefaultJSONFormat.Marshal(&b, v)
	if err == nil {
		_, _ = w.Write(b.Bytes())
	}
	return err
}

// unmarshal accepts any encoding that editors save files in, since people upload such files.
func unmarshal(doc []byte, to any) error { return json.Unmarshal(withoutZeros(text.Decode(doc)), to) }

// withoutZeros replaces escaped zero bytes in a JSON document.
func withoutZeros(doc []byte) []byte {
	zero := []byte(`\u0000`)
	if !bytes.Contains(doc, zero) {
		return doc
	}
	doc = bytes.Clone(doc)
	for i := 0; i < len(doc); i++ {
		if doc[i] != '\\' {
			continue
		}
		if bytes.HasPrefix(doc[i:], zero) {
			copy(doc[i:], `\ufffd`)
		}
		i++ // skip the escaped character
	}
	return doc
}

// readable reports whether the path and query of a request are valid text.
func readable(r *http.Request) bool {
	query, err := url.QueryUnescape(r.URL.RawQuery)
	return err == nil && isText(r.URL.Path) && isText(query)
}

func isText(s string) bool { return utf8.ValidString(s) && !strings.Contains(s, "\x00") }

// misleads reports whether a character can move a terminal's cursor, end a line, or turn text around.
func misleads(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// checkName refuses a new name that could mislead those who read it. Names in the store may have anything.
func checkName(field, name string) error {
	for _, r := range name {
		if misleads(r) {
			return problem(http.StatusBadRequest, fmt.Sprintf("%s has the character %U: control and direction characters are not allowed", field, r))
		}
	}
	return nil
}

// escapeJSON returns a line of JSON with the same meaning, in which no character misleads.
func escapeJSON(line string) string {
	var b strings.Builder
	for _, r := range line {
		if misleads(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
