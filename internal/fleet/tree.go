package fleet

import (
	"bytes"
	"encoding/json"
	"errors"

	"github.com/moqmesh/moqmesh/internal/text"
)

// value is a JSON value with its place in the file.
type value struct {
	at     position
	scalar any // string, json.Number, bool or nil, unless it is an object or array
	object []member
	array  []value
	kind   kind
}

type member struct {
	key string
	at  position
	value
}

type kind string

const (
	isObject kind = "an object"
	isArray  kind = "an array"
	isString kind = "a string"
	isNumber kind = "a number"
	isBool   kind = "a boolean"
	isNull   kind = "null"
)

// parseTree reads a document. Invalid JSON is reported, and ok is false.
func parseTree(data []byte, report *problems) (value, bool) {
	var whole json.RawMessage
	data = text.Decode(data)
	err := text.Check(data) // encoding/json would replace these bytes, and names would be wrong
	if err == nil {
		err = text.JSON(data, &whole)
	}
	if wrong, ok := errors.AsType[*text.Error](err); ok {
		report.add(position{wrong.Line, wrong.Column}, "not JSON: %s", wrong.Text)
		return value{}, false
	}
	t := tree{data: data, tokens: json.NewDecoder(bytes.NewReader(data)), here: position{1, 1}}
	t.tokens.UseNumber()
	return t.value(), true
}

// tree reads values from a document that is valid JSON.
type tree struct {
	data   []byte
	tokens *json.Decoder
	offset int // place up to which lines were counted
	here   position
}

// next returns the next token and its place.
func (t *tree) next() (json.Token, position) {
	start := int(t.tokens.InputOffset())
	for start < len(t.data) && bytes.IndexByte([]byte(" \t\r\n,:"), t.data[start]) >= 0 {
		start++
	}
	for ; t.offset < start; t.offset++ {
		t.here.column++
		if t.data[t.offset] == '\n' {
			t.here = position{t.here.line + 1, 1}
		}
	}
	token, err := t.tokens.Token()
	if err != nil {
		panic("fleet: document changed under its reader: " + err.Error())
	}
	return token, t.here
}

func (t *tree) value() value {
	token, at := t.next()
	v := value{at: at, scalar: token}
	switch token := token.(type) {
	case json.Delim:
		v.scalar = nil
		if token == '{' {
			v.kind, v.object = isObject, t.members()
		} else {
			v.kind, v.array = isArray, t.elements()
		}
	case string:
		v.kind = isString
	case json.Number:
		v.kind = isNumber
	case bool:
		v.kind = isBool
	default:
		v.kind = isNull
	}
	return v
}

func (t *tree) members() (all []member) {
	for t.tokens.More() {
		key, at := t.next()
		all = append(all, member{key: key.(string), at: at, value: t.value()})
	}
	t.next()
	return all
}

func (t *tree) elements() (all []value) {
	for t.tokens.More() {
		all = append(all, t.value())
	}
	t.next()
	return all
}
