package control

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestPromisedCalls: clients that were made from the last release's OpenAPI document work with this API. Nothing was removed,
// all accepted values still are, and responses have the same types. Additions are allowed, and deprecated calls may go.
func TestPromisedCalls(t *testing.T) {
	const released = "../testdata/compat/openapi.json"
	now := start(t, settings(t)).call("GET", "/v1/openapi.json", "", "").want(200).body
	if golden.Release() {
		if err := os.WriteFile(released, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, gone := range missing(t, golden.Read(t, released), now) {
		t.Error(gone)
	}
}

// TestMissingFromAPI: each kind of incompatibility is found and reported with its path.
func TestMissingFromAPI(t *testing.T) {
	const before = `{"paths":{"/old":{"put":{"deprecated":true}},"/a":{"get":{
		"parameters":[{"in":"query","name":"n","schema":{"type":"integer","maximum":9}}],
		"requestBody":{"content":{"application/json":{"schema":{"$ref":"#/components/schemas/In"}}}},
		"responses":{"200":{"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Out"}}}}},
		"security":[{"operator":[]},{"account":[]}]}}},
		"components":{"schemas":{
		"In":{"type":"object","required":["x"],"properties":{"x":{"type":["string","null"],"maxLength":9},"y":{"type":"string"}}},
		"Out":{"type":"object","required":["z"],"properties":{"z":{"type":"string"},"all":{"type":"array","items":{"$ref":"#/components/schemas/Out"}}}}}}}`
	for _, tc := range []struct{ old, new, want string }{
		{`"/a":`, `"/b":`, `/a: gone`},
		{`"get":{`, `"post":{`, `/a get: gone`},
		{`"name":"n"`, `"name":"m"`, `/a get query n: gone`},
		{`"name":"n",`, `"name":"n","required":true,`, `/a get query n: now required`},
		{`"maximum":9`, `"maximum":8`, `/a get query n maximum: was 9, is 8`},
		{`"requestBody":{`, `"requestBody":{"required":true,`, `/a get body: now required`},
		{`["string","null"]`, `"string"`, `/a get body application/json x: was null|string, is string`},
		{`"maxLength":9`, `"maxLength":5`, `/a get body application/json x maxLength: was 9, is 5`},
		{`"y":{"type":"string"}`, `"y":{"type":"string","enum":["a"]}`, `/a get body application/json y enum: string is limited to [a]`},
		{`"required":["x"]`, `"required":["x","y"]`, `/a get body application/json y: now required`},
		{`"200":`, `"201":`, `/a get 200: gone`},
		{`"z":{"type":"string"}`, `"z":{"type":["string","null"]}`, `/a get 200 application/json z: was string, is null|string`},
		{`"required":["z"]`, `"required":[]`, `/a get 200 application/json z: may be left out now`},
		{`"all":{"type":"array"`, `"al":{"type":"array"`, `/a get 200 application/json all: gone`},
		{`,{"account":[]}`, ``, `/a get: account may not call it`},
		{`"paths":{`, `"paths":{"/new":{},`, ``},
		{`"/old":`, `"/new":`, ``},
		{`"required":["z"],"properties":{`, `"required":["z","new"],"properties":{"new":{"type":"string"},`, ``},
		{`"maxLength":9`, `"maxLength":10`, ``},
	} {
		if !strings.Contains(before, tc.old) {
			t.Fatalf("nothing to replace: %s", tc.old)
		}
		if got := strings.Join(missing(t, before, strings.Replace(before, tc.old, tc.new, 1)), "\n"); got != tc.want {
			t.Errorf("%s for %s: %q, want %q", tc.new, tc.old, got, tc.want)
		}
	}
}

type object = map[string]any

// missing returns the incompatible changes between two OpenAPI documents.
func missing(t *testing.T, before, now string) []string {
	t.Helper()
	c := comparison{seen: make(map[string]bool)}
	for text, to := range map[string]*object{before: &c.before, now: &c.now} {
		if err := json.Unmarshal([]byte(text), to); err != nil {
			t.Fatal(err)
		}
	}
	paths, _ := c.before["paths"].(object)
	maps.DeleteFunc(paths, func(_ string, path any) bool {
		maps.DeleteFunc(path.(object), func(_ string, operation any) bool { return operation.(object)["deprecated"] == true })
		return len(path.(object)) == 0
	})
	each(&c, "", c.before["paths"], c.now["paths"], func(at string, was, is object) {
		each(&c, at, was, is, c.operation)
	})
	return c.gone
}

// comparison of two documents.
type comparison struct {
	before, now object
	seen        map[string]bool // pairs of schemas already compared
	gone        []string
}

func (c *comparison) say(at, format string, args ...any) {
	c.gone = append(c.gone, strings.TrimSpace(at)+": "+fmt.Sprintf(format, args...))
}

// each compares the objects in an object by their names, in order.
func each(c *comparison, at string, was, is any, compare func(at string, was, is object)) {
	before, _ := was.(object)
	now, _ := is.(object)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		v, ok := before[name].(object)
		if !ok {
			continue
		}
		if next, ok := now[name].(object); ok {
			compare(at+" "+name, v, next)
		} else {
			c.say(at+" "+name, "gone")
		}
	}
}

func (c *comparison) operation(at string, was, is object) {
	c.callers(at, was["security"], is["security"])
	before, now := parameters(was), parameters(is)
	each(c, at, before, now, func(at string, was, is object) {
		if is["required"] == true && was["required"] != true {
			c.say(at, "now required")
		}
		c.schema(at, was["schema"], is["schema"], true)
	})
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if before[name] == nil && now[name].(object)["required"] == true {
			c.say(at+" "+name, "now required")
		}
	}
	body := func(v object) object { b, _ := v["requestBody"].(object); return b }
	if body(is)["required"] == true && body(was)["required"] != true {
		c.say(at+" body", "now required")
	}
	each(c, at+" body", body(was)["content"], body(is)["content"], func(at string, was, is object) {
		c.schema(at, was["schema"], is["schema"], true)
	})
	each(c, at, was["responses"], is["responses"], func(at string, was, is object) {
		each(c, at+" header", was["headers"], is["headers"], func(string, object, object) {})
		each(c, at, was["content"], is["content"], func(at string, was, is object) {
			c.schema(at, was["schema"], is["schema"], false)
		})
	})
}

// callers: each credential that was accepted still is.
func (c *comparison) callers(at string, was, is any) {
	now, _ := is.([]any)
	before, _ := was.([]any)
	if len(before) == 0 && len(now) > 0 {
		c.say(at, "needs a credential now")
	}
	for _, v := range before {
		if len(now) > 0 && !slices.ContainsFunc(now, func(n any) bool { return reflect.DeepEqual(n, v) }) {
			c.say(at, "%s may not call it", strings.Join(slices.Sorted(maps.Keys(v.(object))), " and "))
		}
	}
}

// parameters returns the parameters of an operation by location and name.
func parameters(operation object) object {
	all := make(object)
	list, _ := operation["parameters"].([]any)
	for _, v := range list {
		p := v.(object)
		all[fmt.Sprint(p["in"], " ", p["name"])] = p
	}
	return all
}

// schema compares the schemas of a request (in) or a response.
func (c *comparison) schema(at string, was, is any, in bool) {
	before, now, again := c.resolve(was, is, in)
	if again {
		return
	}
	if a, b := types(before), types(now); !keeps(a, b, in) {
		c.say(at, "was %s, is %s", strings.Join(a, "|"), strings.Join(b, "|"))
		return
	}
	if in {
		c.bounds(at, before, now)
	}
	fields, _ := now["properties"].(object)
	each(c, at, before["properties"], fields, func(at string, was, is object) { c.schema(at, was, is, in) })
	if items, ok := before["items"]; ok {
		c.schema(at+" []", items, now["items"], in)
	}
	if more, ok := before["additionalProperties"].(object); ok {
		c.schema(at+" {}", more, now["additionalProperties"], in)
	}
	must, had := names(now["required"]), names(before["required"])
	for _, name := range must {
		if in && !slices.Contains(had, name) {
			c.say(at+" "+name, "now required")
		}
	}
	for _, name := range had {
		if !in && !slices.Contains(must, name) && fields[name] != nil {
			c.say(at+" "+name, "may be left out now")
		}
	}
}

// resolve follows references. again means that the two were already compared.
func (c *comparison) resolve(was, is any, in bool) (before, now object, again bool) {
	before, _ = was.(object)
	now, _ = is.(object)
	a, named := before["$ref"].(string)
	b, _ := now["$ref"].(string)
	if key := fmt.Sprint(a, " ", b, " ", in); named && c.seen[key] {
		return nil, nil, true
	} else if named {
		c.seen[key] = true
	}
	return follow(c.before, before), follow(c.now, now), false
}

func follow(document, schema object) object {
	name, ok := schema["$ref"].(string)
	if !ok {
		return schema
	}
	all, _ := document["components"].(object)
	schemas, _ := all["schemas"].(object)
	found, _ := schemas[name[strings.LastIndex(name, "/")+1:]].(object)
	return found
}

func types(schema object) []string {
	if one, ok := schema["type"].(string); ok {
		return []string{one}
	}
	return names(schema["type"])
}

func names(list any) (all []string) {
	values, _ := list.([]any)
	for _, v := range values {
		all = append(all, fmt.Sprint(v))
	}
	slices.Sort(all)
	return all
}

// keeps: requests may accept more types; responses must suit old clients.
func keeps(before, now []string, in bool) bool {
	if !in {
		return slices.Equal(before, now)
	}
	for _, kind := range before {
		if !slices.Contains(now, kind) && !(kind == "integer" && slices.Contains(now, "number")) {
			return false
		}
	}
	return len(before) > 0 || len(now) == 0
}

// bounds: no accepted value is rejected now.
func (c *comparison) bounds(at string, before, now object) {
	for _, name := range []string{"maximum", "maxLength", "maxItems", "minimum", "minLength", "minItems"} {
		is, bound := now[name].(float64)
		was, had := before[name].(float64)
		if bound && (!had || strings.HasPrefix(name, "max") && is < was || strings.HasPrefix(name, "min") && is > was) {
			c.say(at+" "+name, "was %v, is %v", before[name], is)
		}
	}
	if is := now["pattern"]; is != nil && is != before["pattern"] {
		c.say(at+" pattern", "was %v, is %v", before["pattern"], is)
	}
	if before["additionalProperties"] != false && now["additionalProperties"] == false {
		c.say(at, "other fields are refused now")
	}
	if now["enum"] == nil {
		return
	}
	values := names(now["enum"])
	if before["enum"] == nil {
		c.say(at+" enum", "%s is limited to %v", strings.Join(types(before), "|"), values)
	}
	for _, v := range names(before["enum"]) {
		if !slices.Contains(values, v) {
			c.say(at+" enum "+v, "gone")
		}
	}
}
