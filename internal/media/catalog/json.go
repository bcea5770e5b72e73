package catalog

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// maxMembers bounds an object or a list. Larger ones count as empty, before they take memory.
const maxMembers = 1 << 14

// Object is a JSON object whose values stay as they were written.
type Object map[string]json.RawMessage

// Fields reads an object; anything else gives nil.
func Fields(doc []byte) Object {
	in := json.NewDecoder(bytes.NewReader(doc))
	if start, _ := in.Token(); start != json.Delim('{') {
		return nil
	}
	o := Object{}
	for n := 0; in.More(); n++ {
		var value json.RawMessage
		key, err := in.Token()
		if err != nil || n == maxMembers || in.Decode(&value) != nil {
			return nil
		}
		o[fmt.Sprint(key)] = value
	}
	return o
}

// List returns the objects in a field that is an array.
func (o Object) List(key string) (all []Object) {
	in := json.NewDecoder(bytes.NewReader(o[key]))
	if start, _ := in.Token(); start != json.Delim('[') {
		return nil
	}
	for in.More() {
		var value json.RawMessage
		if len(all) == maxMembers || in.Decode(&value) != nil {
			return nil
		}
		if value[0] != '{' {
			continue
		}
		if fields := Fields(value); fields != nil {
			all = append(all, fields)
		}
	}
	return all
}

// Get decodes a field; one that is missing or has another type gives the zero value.
func Get[T any](o Object, key string) (value T) {
	if raw := o[key]; raw == nil || json.Unmarshal(raw, &value) != nil {
		return *new(T)
	}
	return value
}

// Encode writes a value that is known to have a form in JSON.
func Encode(v any) json.RawMessage {
	doc, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("catalog: %v", err))
	}
	return doc
}

// size is about the length of the encoded object.
func (o Object) size() (n int) {
	for key, value := range o {
		n += len(key) + len(value) + len(`"":,`)
	}
	return n
}
