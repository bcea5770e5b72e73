package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Editor changes a TOML file that a person has written, and keeps its comments and layout.
type Editor struct {
	name string
	data []byte
	tree Table
}

// NewEditor parses the content of a file. The name is for errors.
func NewEditor(name string, content []byte) (*Editor, error) {
	d, err := parseDocument(name, content)
	if err != nil {
		return nil, err
	}
	return &Editor{name, text.Decode(content), d.tree}, nil
}

// Bytes returns the file, in UTF-8.
func (e *Editor) Bytes() []byte { return e.data }

// Get returns the value of a dotted key; nil = none.
func (e *Editor) Get(key string) any { return e.tree.Get(key) }

// Strings yields each string in the file, including those in lists, with its dotted key.
func (e *Editor) Strings() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for _, n := range e.nodes() {
			if n.kind == unstable.String && !yield(n.key, n.value) {
				return
			}
		}
	}
}

// ReplaceStrings replaces each string with what change returns for it.
func (e *Editor) ReplaceStrings(change func(key, value string) string) error {
	data := e.data
	for _, n := range slices.Backward(e.nodes()) {
		if n.kind != unstable.String {
			continue
		}
		if changed := change(n.key, n.value); changed != n.value {
			data = splice(data, n.from, n.to, literal(changed))
		}
	}
	edited, err := NewEditor(e.name, data)
	if err == nil {
		*e = *edited
	}
	return err
}

// Set gives a dotted key a value, which is a string or a bool.
//
// TOML has several ways to write a table, and each allows other ways of adding to it. So Set tries each place, and takes
// the first at which the file has the intended meaning.
func (e *Editor) Set(key string, value any) error {
	want := e.tree.With(key, value)
	for _, data := range e.candidates(key, literal(value)) {
		if edited, err := NewEditor(e.name, data); err == nil && reflect.DeepEqual(edited.tree, want) {
			*e = *edited
			return nil
		}
	}
	return fmt.Errorf("%s: cannot add %s: remove what is in its way", e.name, key)
}

// candidates returns copies of the file that may set a key, the most natural first.
func (e *Editor) candidates(key, value string) (all [][]byte) {
	newline := "\n"
	if bytes.Contains(e.data, []byte("\r\n")) {
		newline = "\r\n"
	}
	for _, n := range e.nodes() {
		rest, below := strings.CutPrefix(key, n.key+".")
		line := rest + " = " + value
		switch {
		case n.key == key && n.kind != unstable.Table:
			all = append(all, splice(e.data, n.from, n.to, value))
		case below && n.kind == unstable.Table:
			all = append(all, splice(e.data, n.to, n.to, newline+line))
		case below && n.kind == unstable.InlineTable:
			all = append(all, splice(e.data, n.to, n.to, " "+line+","), splice(e.data, n.to, n.to, line))
		}
	}
	if table, rest, nested := strings.Cut(key, "."); nested {
		section := "[" + table + "]" + newline + rest + " = " + value + newline
		if len(e.data) > 0 {
			section = newline + section
		}
		all = append(all, splice(e.data, len(e.data), len(e.data), section))
	}
	return append(all, splice(e.data, 0, 0, key+" = "+value+newline))
}

// node is a table or a value, and its place in the file.
type node struct {
	kind       unstable.Kind
	key, value string
	// from and to are offsets. For a table, to is the end of its last line; for an inline table, it is behind the brace.
	from, to int
}

// nodes returns the tables and values in the order of the file.
func (e *Editor) nodes() (all []node) {
	var p unstable.Parser
	p.Reset(e.data)
	var table []string
	header := -1 // the index of the table's node
	for p.NextExpression() {
		n := p.Expression()
		if n.Kind == unstable.KeyValue {
			all = appendValue(all, append(slices.Clip(table), keyOf(n)...), n.Value())
			if header >= 0 {
				all[header].to = e.endOfLine(n.Raw)
			}
			continue
		}
		table, header = keyOf(n), len(all)
		first := n.Key()
		first.Next()
		all = append(all, node{kind: unstable.Table, key: dotted(table), to: e.endOfLine(first.Node().Raw)})
	}
	return all
}

func (e *Editor) endOfLine(of unstable.Range) int {
	end := int(of.Offset + of.Length)
	if rest := bytes.IndexAny(e.data[end:], "\r\n"); rest >= 0 {
		return end + rest
	}
	return len(e.data)
}

func appendValue(all []node, path []string, n *unstable.Node) []node {
	if n.Kind != unstable.Array {
		all = append(all, node{n.Kind, dotted(path), string(n.Data), int(n.Raw.Offset), int(n.Raw.Offset + n.Raw.Length)})
	}
	for it := n.Children(); it.Next(); {
		if child := it.Node(); child.Kind == unstable.KeyValue {
			all = appendValue(all, append(slices.Clip(path), keyOf(child)...), child.Value())
		} else {
			all = appendValue(all, path, child)
		}
	}
	return all
}

func keyOf(n *unstable.Node) (path []string) {
	for it := n.Key(); it.Next(); {
		path = append(path, string(it.Node().Data))
	}
	return path
}

func splice(data []byte, from, to int, with string) []byte {
	return slices.Concat(data[:from], []byte(with), data[to:])
}

// literal writes a string or a bool. TOML has all the escapes that encoding/json uses.
func literal(value any) string {
	var b strings.Builder
	out := json.NewEncoder(&b)
	out.SetEscapeHTML(false)
	_ = out.Encode(value) // it cannot fail for these types
	return strings.TrimSpace(b.String())
}
