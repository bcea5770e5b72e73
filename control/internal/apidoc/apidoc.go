// Package apidoc turns the OpenAPI document by which the control API validates requests into the one that it publishes.
//
// A generated client enforces what the document says about responses, and outlives the release that it was made from. So
// the published document promises nothing that a later release may add to: neither that an object has no other fields,
// nor that a value is one of a list or within bounds. Requests stay as strict as the API is.
package apidoc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
)

type object = map[string]any

const refPrefix = "#/components/schemas/"

// inputSuffix ends the name of the strict copy of a schema that both requests and responses have.
const inputSuffix = "Input"

// bounds are the keywords that limit a value of a type.
var bounds = []string{
	"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf",
	"minLength", "maxLength", "pattern", "minItems", "maxItems", "minProperties", "maxProperties",
}

// Publish returns the document for clients. nullable has the fields that refer to a schema but can also be null, by the
// name of the schema that they are in.
func Publish(strict []byte, nullable map[string][]string) ([]byte, error) {
	var doc object
	in := json.NewDecoder(bytes.NewReader(strict))
	in.UseNumber()
	if err := in.Decode(&doc); err != nil {
		return nil, fmt.Errorf("read the API document: %w", err)
	}
	schemas := child(child(doc, "components"), "schemas")
	for name, fields := range nullable {
		properties := child(child(schemas, name), "properties")
		for _, field := range fields {
			properties[field] = object{"anyOf": []any{properties[field], object{"type": "null"}}}
		}
	}
	var requests, responses []object
	for _, op := range operations(child(doc, "paths")) {
		requests = append(requests, contents(child(op, "requestBody"))...)
		for _, response := range children(child(op, "responses")) {
			responses = append(responses, contents(response)...)
		}
	}
	for _, op := range operations(child(doc, "webhooks")) { // the API sends these requests
		responses = append(responses, contents(child(op, "requestBody"))...)
	}
	sent, named := reach(schemas, responses)
	if err := copyShared(schemas, requests, named); err != nil {
		return nil, err
	}
	for _, schema := range sent {
		open(schema)
	}
	return json.Marshal(doc)
}

// open lets a schema accept what a later release may send.
func open(schema object) {
	if schema["additionalProperties"] == false {
		schema["additionalProperties"] = true // openapi-generator takes its absence for false
	}
	for _, keyword := range bounds {
		delete(schema, keyword)
	}
	values, ok := schema["enum"].([]any)
	if !ok {
		return
	}
	delete(schema, "enum")
	known := make([]string, len(values))
	for i, v := range values {
		known[i] = fmt.Sprint(v)
	}
	description := "one of " + strings.Join(known, ", ") + ", or a value of a later release"
	if before, ok := schema["description"].(string); ok {
		description = before + "; " + description
	}
	schema["description"] = description
}

// copyShared makes requests refer to copies of the schemas that responses have too.
func copyShared(schemas object, requests []object, inResponses map[string]bool) error {
	_, inRequests := reach(schemas, requests)
	for name := range inRequests {
		if !inResponses[name] {
			requests = append(requests, child(schemas, name))
			continue
		}
		if schemas[name+inputSuffix] != nil {
			return fmt.Errorf("the API document has two schemas %s", name+inputSuffix)
		}
		schemas[name+inputSuffix] = clone(schemas[name])
		requests = append(requests, child(schemas, name+inputSuffix))
	}
	for _, root := range requests {
		for _, schema := range within(root) {
			if name := referred(schema); inResponses[name] {
				schema["$ref"] = refPrefix + name + inputSuffix
			}
		}
	}
	return nil
}

// reach returns some schemas with all that they contain or refer to, and the names of the latter.
func reach(schemas object, roots []object) (all []object, named map[string]bool) {
	named = make(map[string]bool)
	for _, root := range roots {
		all = append(all, within(root)...)
	}
	for i := 0; i < len(all); i++ {
		if name := referred(all[i]); name != "" && !named[name] {
			named[name] = true
			all = append(all, within(child(schemas, name))...)
		}
	}
	return all, named
}

// within returns a schema and those that are written inside it.
func within(schema object) []object {
	if schema == nil {
		return nil
	}
	parts := append(children(child(schema, "properties")), child(schema, "items"), child(schema, "additionalProperties"))
	for _, keyword := range []string{"oneOf", "anyOf", "allOf"} {
		list, _ := schema[keyword].([]any)
		for _, v := range list {
			part, _ := v.(object)
			parts = append(parts, part)
		}
	}
	all := []object{schema}
	for _, part := range parts {
		all = append(all, within(part)...)
	}
	return all
}

// referred returns the name of the schema that one refers to; "" = none.
func referred(schema object) string {
	ref, _ := schema["$ref"].(string)
	return strings.TrimPrefix(ref, refPrefix)
}

func operations(paths object) (all []object) {
	for _, path := range children(paths) {
		all = append(all, children(path)...)
	}
	return all
}

// contents returns the schemas of a request body or a response, one for each media type.
func contents(message object) (all []object) {
	for _, media := range children(child(message, "content")) {
		all = append(all, child(media, "schema"))
	}
	return all
}

func child(of object, name string) object {
	v, _ := of[name].(object)
	return v
}

func children(of object) (all []object) {
	for name := range of {
		if v := child(of, name); v != nil {
			all = append(all, v)
		}
	}
	return all
}

func clone(v any) any {
	switch v := v.(type) {
	case object:
		copied := make(object, len(v))
		for name, field := range v {
			copied[name] = clone(field)
		}
		return copied
	case []any:
		copied := make([]any, len(v))
		for i, item := range v {
			copied[i] = clone(item)
		}
		return copied
	}
	return v
}
