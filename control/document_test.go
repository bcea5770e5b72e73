package control

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// document returns /v1/openapi.json.
func (i *instance) document() object {
	i.t.Helper()
	return read[object](i.call("GET", "/v1/openapi.json", "", "").want(200))
}

// operationsOf returns the operations in the paths or the webhooks of a document, by method and path.
func operationsOf(paths any) map[string]object {
	all := make(map[string]object)
	for path, methods := range paths.(object) {
		for method, op := range methods.(object) {
			all[strings.ToUpper(method)+" "+path] = op.(object)
		}
	}
	return all
}

// visit calls see for every object in a part of a document, and in the schemas that it refers to.
func visit(doc object, at string, part any, seen map[string]bool, see func(at string, v object)) {
	switch v := part.(type) {
	case []any:
		for _, item := range v {
			visit(doc, at, item, seen, see)
		}
	case object:
		if !strings.HasSuffix(at, " properties") { // whose keys are names of fields, and no keywords
			see(at, v)
		}
		if ref, ok := v["$ref"].(string); ok && !seen[ref] {
			seen[ref] = true
			visit(doc, ref, follow(doc, v), seen, see)
		}
		for name, field := range v {
			visit(doc, at+" "+name, field, seen, see)
		}
	}
}

// closedParts returns what in the responses and events of a document would make a generated client refuse an addition.
func closedParts(doc object) (all []string) {
	closing := []string{"enum", "const", "oneOf", "pattern", "minimum", "maximum", "maxLength", "maxItems"}
	see := func(at string, v object) {
		if v["type"] == "object" && (v["additionalProperties"] == nil || v["additionalProperties"] == false) {
			all = append(all, at+": no other fields")
		}
		for _, keyword := range closing {
			if v[keyword] != nil {
				all = append(all, at+": "+keyword)
			}
		}
	}
	seen := make(map[string]bool)
	for name, op := range operationsOf(doc["paths"]) {
		visit(doc, name, op["responses"], seen, see)
	}
	visit(doc, "webhooks", doc["webhooks"], seen, see)
	return all
}

func TestResponsesAreOpen(t *testing.T) {
	for _, closed := range closedParts(start(t, settings(t)).document()) {
		t.Error(closed)
	}
	closed := closedParts(read[object](answer{t: t, body: `{"paths":{"/a":{"get":{"responses":{"200":{"content":{"application/json":{"schema":
		{"$ref":"#/components/schemas/A"}}}}}}}},
		"components":{"schemas":{"A":{"type":"object","properties":{"kind":{"enum":["a"]}}}}}}`}))
	for _, want := range []string{"A: no other fields", "A properties kind: enum"} {
		if !slices.Contains(closed, "#/components/schemas/"+want) {
			t.Errorf("the test overlooks %s; it finds %q", want, closed)
		}
	}
}

// TestRequestsStayStrict: also where a response has the same type.
func TestRequestsStayStrict(t *testing.T) {
	i := start(t, retrySettings(t))
	doc := i.document()
	var said []string
	for _, name := range []string{"PATCH /v1/prices/{region}", "POST /v1/accounts"} {
		visit(doc, name, operationsOf(doc["paths"])[name]["requestBody"], map[string]bool{}, func(at string, v object) {
			if v["additionalProperties"] == true {
				t.Errorf("%s accepts other fields", at)
			}
			said = append(said, fmt.Sprint(v["enum"]), fmt.Sprint(v["maximum"]))
		})
	}
	if !slices.Contains(said, "[refuse warn cut_off]") || !slices.Contains(said, "1e+09") {
		t.Errorf("the limits of requests are gone: %v", said)
	}
	i.call("PATCH", "/v1/prices/hub", testOperator, `{"viewers":1,"viewrs":1}`).wantCode(400, codeInvalid)
}

// TestIntegersHaveASize: without one, generators choose 32 bits, which do not hold a limit of 5 TB.
func TestIntegersHaveASize(t *testing.T) {
	doc := start(t, settings(t)).document()
	visit(doc, "", doc["paths"], make(map[string]bool), func(at string, v object) {
		if slices.Contains(types(v), "integer") && v["format"] == nil {
			t.Errorf("%s has no format", at)
		}
	})
}

// TestSchemaNamesDoNotCollide: generators derive further names from each, and write files whose names ignore case.
func TestSchemaNamesDoNotCollide(t *testing.T) {
	taken := map[string]string{"configuration": "the client", "apiclient": "the client", "client": "the client"}
	for name := range start(t, settings(t)).document()["components"].(object)["schemas"].(object) {
		for _, form := range []string{"%s", "New%s", "New%sWithDefaults", "Nullable%s", "NewNullable%s"} {
			derived := strings.ToLower(fmt.Sprintf(form, name))
			if other, ok := taken[derived]; ok {
				t.Errorf("%s and %s collide as %s: add one to schemaNames", name, other, fmt.Sprintf(form, name))
			}
			taken[derived] = name
		}
	}
}

func TestEveryCallHasATag(t *testing.T) {
	doc := start(t, settings(t)).document()
	all, used := operationsOf(doc["paths"]), make(map[string]bool)
	maps.Copy(all, operationsOf(doc["webhooks"]))
	for name, op := range all {
		if len(names(op["tags"])) != 1 {
			t.Fatalf("%s has the tags %v, want one", name, op["tags"])
		}
		used[names(op["tags"])[0]] = true
	}
	var declared []string
	for _, tag := range doc["tags"].([]any) {
		declared = append(declared, tag.(object)["name"].(string))
	}
	if slices.Sort(declared); !slices.Equal(declared, slices.Sorted(maps.Keys(used))) {
		t.Errorf("the tags %v are declared, and %v used", declared, used)
	}
}

// matches returns the first group of each match in a file, sorted.
func matches(t *testing.T, file, pattern string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(golden.Read(t, file), -1) {
		all = append(all, m[1])
	}
	slices.Sort(all)
	return all
}

func TestDocumentHasEveryEvent(t *testing.T) {
	got := slices.Sorted(maps.Keys(start(t, settings(t)).document()["webhooks"].(object)))
	for file, pattern := range map[string]string{
		"../internal/controlapi/apitypes/webhooks.go": `= "(\w+\.\w+)"`,
		"../docs/reference/webhooks.md":               "(?m)^\\| `(\\w+\\.\\w+)` \\|",
	} {
		if want := matches(t, file, pattern); !slices.Equal(got, want) {
			t.Errorf("the document has the events %v, and %s has %v", got, file, want)
		}
	}
}
