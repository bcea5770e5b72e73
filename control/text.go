package control

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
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
