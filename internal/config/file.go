package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/text"
)

// document is a parsed TOML file with the places of its keys. Keys are case-sensitive, unlike in go-toml's struct
// decoder.
type document struct {
	name   string
	tree   map[string]any
	places map[string]place // by dotted key
}

type place struct{ line, column int }

func parseDocument(name string, data []byte) (*document, error) {
	data = text.Decode(data)
	if odd, ok := errors.AsType[*text.Error](text.Check(data)); ok {
		return nil, Problem{Origin: Origin{Source: File, Name: name, Line: odd.Line, Column: odd.Column}, Text: odd.Text}
	}
	d := &document{name: name, places: map[string]place{}}
	if err := toml.Unmarshal(data, &d.tree); err != nil {
		return nil, syntaxProblem(name, data, err)
	}
	d.locate(data)
	return d, nil
}

// syntaxProblem rewords go-toml's errors, which begin with "toml: ".
func syntaxProblem(name string, data []byte, err error) Problem {
	p := Problem{Origin: Origin{Source: File, Name: name}, Text: strings.TrimPrefix(err.Error(), "toml: ")}
	if de, ok := errors.AsType[*toml.DecodeError](err); ok {
		p.Origin.Line, p.Origin.Column = de.Position()
		if odd := text.Odd(data[text.Offset(data, p.Origin.Line, p.Origin.Column):]); odd != "" {
			p.Text = odd
			return p
		}
	}
	if strings.Contains(p.Text, "at start of value") || strings.HasPrefix(p.Text, "expected newline") {
		p.Text += "; text stands in quotes"
	}
	return p
}

// locate walks the syntax tree of data, which is known to parse.
func (d *document) locate(data []byte) {
	var p unstable.Parser
	p.Reset(data)
	var table []string
	for p.NextExpression() {
		switch n := p.Expression(); n.Kind {
		case unstable.Table, unstable.ArrayTable:
			table = d.note(&p, nil, n)
		case unstable.KeyValue:
			d.locateValue(&p, table, n)
		}
	}
}

func (d *document) locateValue(p *unstable.Parser, table []string, n *unstable.Node) {
	at := d.note(p, table, n)
	if n.Value().Kind != unstable.InlineTable {
		return
	}
	for it := n.Value().Children(); it.Next(); {
		d.locateValue(p, at, it.Node())
	}
}

// note records the first place of every part of n's key.
func (d *document) note(p *unstable.Parser, table []string, n *unstable.Node) []string {
	path := append([]string(nil), table...)
	for it := n.Key(); it.Next(); {
		part := it.Node()
		path = append(path, string(part.Data))
		start := p.Shape(part.Raw).Start
		if key := dotted(path); d.places[key] == (place{}) {
			d.places[key] = place{start.Line, start.Column}
		}
	}
	return path
}

var bareKey = regexp.MustCompile(`^[A-Za-z0-9_-]+$`)

// dotted quotes parts that are not bare keys, so that "a.b" in quotes differs from the key b of table a.
func dotted(path []string) string {
	parts := make([]string, len(path))
	for i, s := range path {
		if parts[i] = s; !bareKey.MatchString(s) {
			parts[i] = fmt.Sprintf("%q", s)
		}
	}
	return strings.Join(parts, ".")
}

func (d *document) origin(key string) Origin {
	at := d.places[key]
	return Origin{Source: File, Name: d.name, Line: at.line, Column: at.column}
}

// names returns the keys of a table in the order of the file.
func (d *document) names(path []string, table map[string]any) []string {
	return slices.SortedFunc(maps.Keys(table), func(x, y string) int {
		a, b := d.places[dotted(append(path, x))], d.places[dotted(append(path, y))]
		return cmp.Or(cmp.Compare(a.line, b.line), cmp.Compare(a.column, b.column))
	})
}

// readFile reads the settings in a table and its subtables.
func (l *loader[T]) readFile(d *document, path []string, table map[string]any) {
	for _, name := range d.names(path, table) {
		l.readKey(d, append(path[:len(path):len(path)], name), table[name])
	}
}

func (l *loader[T]) readKey(d *document, path []string, v any) {
	key := dotted(path)
	at := d.origin(key)
	sub, isMap := v.(map[string]any)
	known, ok := l.schema.byKey[key]
	switch {
	case ok && !(isMap && l.schema.hasBelow(key)):
		l.take(entry{spelling: known, origin: at, value: v})
	case l.unsupported(key, at):
	case l.schema.hasBelow(key) && isMap:
		l.readFile(d, path, sub)
	case l.schema.hasBelow(key):
		l.fail(at, key, fmt.Sprintf("found %s, want a table [%s]", describe(tableList(v)), key))
	case isMap:
		l.fail(at, key, "unknown table"+Meant(key, l.schema.tables()))
	default:
		l.fail(at, key, "unknown key"+Meant(key, l.schema.keys()))
	}
}

// tableList makes describe treat [[name]] as a list.
func tableList(v any) any {
	if reflect.TypeOf(v).Kind() == reflect.Slice {
		return []any{}
	}
	return v
}

// unsupported reports a key that only other programs have, and returns whether it is one.
func (l *loader[T]) unsupported(key string, at Origin) bool {
	u, ok := l.schema.unsupported[key]
	if !ok {
		return false
	}
	text := "not supported by moqmesh"
	if u.Harmless {
		text = "has no effect in moqmesh"
	}
	if u.Note != "" {
		text += ": " + u.Note
	}
	if u.Harmless {
		l.warn(at, key, text)
	} else {
		l.fail(at, key, text)
	}
	return true
}

// MaxFile is the maximum size for [ReadFile], in bytes, far above that of any configuration, key or certificate.
const MaxFile = 4 << 20

// ReadFile is [os.ReadFile] for files named by people. A device or a recording named by mistake is an error and does
// not fill the memory. Pipes are read to the end. Text is converted by [text.Decode].
func ReadFile(name string) ([]byte, error) { return readWith(os.Open, name) }

// ReadAgain is like [ReadFile] for a file that has been read before. It refuses a pipe, which would block: nobody writes
// into it twice.
func ReadAgain(name string) ([]byte, error) { return readWith(fsutil.OpenRegular, name) }

func readWith(open func(string) (*os.File, error), name string) ([]byte, error) {
	f, err := open(name)
	if err != nil {
		return nil, text.FileError(err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, MaxFile+1))
	if err != nil {
		return nil, err
	}
	if len(data) > MaxFile {
		return nil, fmt.Errorf("%s is longer than %d MiB: is it the right file?", name, MaxFile>>20)
	}
	return text.Decode(data), nil
}
