package fleet

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/text"
)

// fields are the members of an object by key.
type fields struct {
	start  position
	values map[string]member
}

// has reports whether there is a value. null counts as absent, because spreadsheet exports write it.
func (f fields) has(key string) bool { return f.values[key].kind != "" && f.values[key].kind != isNull }

func (f fields) is(key string, k kind) bool { return f.values[key].kind == k }

// at returns where a value is, or where the object begins if it is absent.
func (f fields) at(key string) position {
	if !f.has(key) {
		return f.start
	}
	return f.values[key].value.at
}

// fields reads an object, whose keys must be known and unique. what names it in problems.
func (p *parser) fields(v value, what string, known ...string) (fields, bool) {
	f := fields{start: v.at, values: make(map[string]member)}
	for _, m := range p.object(v, what) {
		switch {
		case !slices.Contains(known, m.key):
			p.add(m.at, "unknown key %.64q in %s, which has %s", m.key, what, strings.Join(known, ", "))
		case f.values[m.key].kind != "":
			p.add(m.at, "key %s of %s twice", m.key, what)
		default:
			f.values[m.key] = m
		}
	}
	return f, v.kind == isObject
}

// members reads an object whose keys the operator chooses; absent = empty.
func (p *parser) members(f fields, key string) []member {
	if !f.has(key) {
		return nil
	}
	return p.object(f.values[key].value, key)
}

func (p *parser) object(v value, what string) []member {
	if v.kind != isObject {
		p.wrong(v, what, isObject)
	}
	return v.object
}

// list reads an array; absent = empty.
func (p *parser) list(f fields, of, key string) ([]value, bool) {
	v := f.values[key].value
	if f.has(key) && v.kind != isArray {
		p.wrong(v, name(of, key), isArray)
		return nil, false
	}
	return v.array, true
}

func (p *parser) text(f fields, of, key, absent string) string {
	if !f.has(key) {
		return absent
	}
	v := f.values[key].value
	s, ok := v.scalar.(string)
	if !ok {
		p.wrong(v, name(of, key), isString)
	}
	return text.Trim(s)
}

// number returns a value as a number. Quoted numbers and whole numbers with a decimal point are accepted, because
// spreadsheet exports write them.
func (v value) number() (json.Number, bool) {
	n, ok := v.scalar.(json.Number)
	if s, quoted := v.scalar.(string); quoted {
		n = json.Number(text.Trim(s))
		_, err := n.Float64()
		ok = err == nil
	}
	return json.Number(text.Whole(string(n))), ok
}

// integer reads a whole number within bounds.
func (p *parser) integer(f fields, of, key string, absent, least, most uint64) uint64 {
	if !f.has(key) {
		return absent
	}
	n, _ := p.count(f.values[key].value, name(of, key), least, most)
	return n
}

func (p *parser) count(v value, what string, least, most uint64) (uint64, bool) {
	written, ok := v.number()
	if !ok {
		p.wrong(v, what, isNumber)
		return 0, false
	}
	n, err := strconv.ParseUint(string(written), 10, 64)
	if err != nil || n < least || n > most {
		p.add(v.at, "%s is %.32s, not a whole number from %d to %d", what, written, least, most)
		return 0, false
	}
	return n, true
}

// seconds reads a duration above 0 and up to an hour.
func (p *parser) seconds(f fields, key string, absent time.Duration) time.Duration {
	if !f.has(key) {
		return absent
	}
	s, ok := p.float(f, key, key)
	if ok && s >= 0.001 && s <= 3600 {
		return time.Duration(s * float64(time.Second))
	}
	if ok {
		p.add(f.at(key), "%s is %g, not from 0.001 to 3600", key, s)
	}
	return absent
}

func (p *parser) degrees(f fields, of, key string, most float64) float64 {
	if !f.has(key) {
		p.add(f.start, "%s: no %s", of, key)
		return 0
	}
	d, ok := p.float(f, name(of, key), key)
	if ok && math.Abs(d) > most {
		p.add(f.at(key), "%s is %g, not from %g to %g", name(of, key), d, -most, most)
	}
	return d
}

func (p *parser) float(f fields, what, key string) (float64, bool) {
	v := f.values[key].value
	written, ok := v.number()
	if !ok {
		p.wrong(v, what, isNumber)
		return 0, false
	}
	n, err := written.Float64()
	if err != nil {
		p.add(v.at, "%s is out of range", what)
	}
	return n, err == nil
}

func (p *parser) wrong(v value, what string, want kind) {
	p.add(v.at, "%s is %s, not %s", what, v.kind, want)
}

// name returns how problems refer to a field.
func name(of, key string) string {
	if of == "" {
		return key
	}
	return of + ": " + key
}
