package moqt

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// TrackNamespace names a broadcast, or a prefix of such names, as a list of
// fields. At most MaxFields; the empty one is a valid prefix, nil when decoded.
// Fields may be any bytes; from 17 on none is empty.
type TrackNamespace []string

// Track is the full name of a track. The name may be any bytes; namespace and
// name together hold at most MaxFullName of them.
type Track struct {
	Namespace TrackNamespace
	Name      string
}

// SplitPath returns the namespace of a clean path: its segments, in which "\/"
// stands for a slash and "\\" for a backslash, and "\x80" to "\xff" for bytes
// that are not UTF-8. A slash at the end of a field is "\x2f". The empty path
// is the empty namespace.
func SplitPath(path string) TrackNamespace {
	if path == "" {
		return nil
	}
	if !strings.Contains(path, `\`) {
		return strings.Split(path, "/")
	}
	return splitEscaped(path)
}

func splitEscaped(path string) (ns TrackNamespace) {
	var field strings.Builder
	for i := 0; i < len(path); i++ {
		c := path[i]
		switch {
		case c == '\\' && i+1 < len(path) && (path[i+1] == '/' || path[i+1] == '\\'):
			i++
			field.WriteByte(path[i])
		case c == '\\' && isEscapedByte(path[i:]):
			b, _ := strconv.ParseUint(path[i+2:i+4], 16, 8) // isEscapedByte has checked it
			field.WriteByte(byte(b))
			i += 3
		case c == '/':
			ns = append(ns, field.String())
			field.Reset()
		default:
			field.WriteByte(c)
		}
	}
	return append(ns, field.String())
}

// isEscapedByte reports whether s begins with \x2f, or with one of \x80 to \xff.
func isEscapedByte(s string) bool {
	const digits = "0123456789abcdef"
	if strings.HasPrefix(s, `\x2f`) {
		return true
	}
	return len(s) >= 4 && s[1] == 'x' && strings.IndexByte(digits, s[2]) >= 8 && strings.IndexByte(digits, s[3]) >= 0
}

func writeEscaped(b *strings.Builder, field string) {
	for field != "" {
		r, size := utf8.DecodeRuneInString(field)
		switch {
		case r == utf8.RuneError && size == 1, field == "/": // a clean path has no slash at the end of a segment
			fmt.Fprintf(b, `\x%02x`, field[0])
		case r == '/' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		default:
			b.WriteRune(r)
		}
		field = field[size:]
	}
}

// Path returns the path that [SplitPath] takes apart into ns. A namespace with
// an empty field has none: wire.ErrValue.
func (ns TrackNamespace) Path() (string, error) {
	var b strings.Builder
	for i, field := range ns {
		switch {
		case field == "":
			return "", fmt.Errorf("empty namespace field: %w", wire.ErrValue)
		case i > 0:
			b.WriteByte('/')
		}
		writeEscaped(&b, field)
	}
	return b.String(), nil
}

func (ns TrackNamespace) append(b []byte, enc wire.Encoding) []byte {
	b = enc.AppendVarint(b, uint64(len(ns)))
	for _, field := range ns {
		b = enc.AppendString(b, field)
	}
	return b
}

func (t Track) append(b []byte, enc wire.Encoding) []byte {
	return enc.AppendString(t.Namespace.append(b, enc), t.Name)
}

// namespace reads a namespace and returns how many bytes a track name may have
// beside it.
func (r *reader) namespace() (ns TrackNamespace, left int) {
	left = MaxFullName
	n := r.Count(MaxFields)
	if n == 0 {
		return nil, left
	}
	ns = make(TrackNamespace, n)
	for i := range ns {
		ns[i] = string(r.Bytes(left))
		left -= len(ns[i])
		if ns[i] == "" && r.d.Version >= Draft17 {
			r.Fail(fmt.Errorf("empty namespace field: %w", wire.ErrValue))
		}
	}
	return ns, left
}

func (r *reader) namespaceAlone() TrackNamespace {
	ns, _ := r.namespace()
	return ns
}

func (r *reader) track() (t Track) {
	ns, left := r.namespace()
	return Track{Namespace: ns, Name: string(r.Bytes(left))}
}
