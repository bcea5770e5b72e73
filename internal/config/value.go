package config

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Value is a setting with a form of its own, implemented on the pointer.
//
// SetConfig gets what TOML holds: string, int64, float64, bool, []any or
// map[string]any. Flags and environment variables come as a string, and as
// []any of strings when the type is a slice. Its error says what is wrong
// without repeating a secret. Form says what is accepted, in a few words.
// String gives the written form, secrets left out.
type Value interface {
	SetConfig(v any) error
	Form() string
	fmt.Stringer
}

// Choice is a string type with a closed set of values, most useful first.
type Choice interface{ Choices() []string }

// Synonyms is a [Choice] with other names for its values, in lower case.
type Synonyms interface{ Synonyms() map[string]string }

// Tolerant is a [Choice] that also takes values which it does not list, and leaves them to the program's own checks.
type Tolerant interface{ Tolerated() []string }

// switchValue is a [Value] whose flag may be given without a value, which means true.
type switchValue interface{ IsBoolFlag() bool }

// texts are the values of a flag or variable, one for each occurrence.
type texts []string

// Types with a special syntax.
var (
	durationType = reflect.TypeFor[time.Duration]()
	hostPortType = reflect.TypeFor[HostPort]()
	bytesType    = reflect.TypeFor[Bytes]()
	amountType   = reflect.TypeFor[Amount]()
	rateType     = reflect.TypeFor[Rate]()
	valueType    = reflect.TypeFor[Value]()
	choiceType   = reflect.TypeFor[Choice]()
	synonymType  = reflect.TypeFor[Synonyms]()
)

func isValue(t reflect.Type) bool { return reflect.PointerTo(t).Implements(valueType) }

// isSwitch reports whether a flag of type t may be given without a value.
func isSwitch(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	s, ok := reflect.New(t).Interface().(switchValue)
	return t.Kind() == reflect.Bool || ok && s.IsBoolFlag()
}

// isList reports whether a flag of type t may be repeated.
func isList(t reflect.Type) bool { return t.Kind() == reflect.Slice }

// decode converts v, a TOML value or texts, to type t.
func decode(t reflect.Type, v any) (reflect.Value, error) {
	switch {
	case isValue(t):
		return decodeValue(t, v)
	case t.Kind() == reflect.Pointer:
		return decodePointer(t, v)
	case isList(t):
		return decodeList(t, v)
	}
	if ts, ok := v.(texts); ok {
		return decodeText(t, ts[len(ts)-1])
	}
	return decodeTOML(t, v)
}

func decodeValue(t reflect.Type, v any) (reflect.Value, error) {
	p := reflect.New(t)
	if ts, ok := v.(texts); ok {
		v = ts[len(ts)-1]
		if isList(t) {
			v = anys(split(ts))
		}
	}
	if s, ok := v.(string); ok && isList(t) && manyURLs(split(texts{s})) {
		v = anys(split(texts{s}))
	}
	err := p.Interface().(Value).SetConfig(v)
	return p.Elem(), err
}

func decodePointer(t reflect.Type, v any) (reflect.Value, error) {
	elem, err := decode(t.Elem(), v)
	if err != nil {
		return elem, err
	}
	p := reflect.New(t.Elem())
	p.Elem().Set(elem)
	return p, nil
}

// decodeList converts a list. Empty texts and elements are ignored, so NAME= sets an empty list.
func decodeList(t reflect.Type, v any) (reflect.Value, error) {
	var elems []any
	switch v := v.(type) {
	case texts:
		for _, written := range v {
			parts := split(texts{written})
			if len(parts) > 1 && commaInURL.MatchString(written) && !manyURLs(parts) {
				parts = []string{text.Trim(written)}
			}
			for _, s := range parts {
				if s != "" {
					elems = append(elems, texts{s})
				}
			}
		}
	case []any:
		elems = v
	case string:
		elems = []any{v}
		if parts := split(texts{v}); t.Elem().Kind() != reflect.String || t.Elem().Implements(choiceType) || manyURLs(parts) {
			elems = anys(parts) // unlike file names, none of these contains a comma
		}
	default:
		elems = []any{v}
	}
	list := reflect.MakeSlice(t, 0, len(elems))
	for _, e := range elems {
		ev, err := decode(t.Elem(), e)
		if err != nil {
			return list, err
		}
		list = reflect.Append(list, ev)
	}
	return list, nil
}

func decodeText(t reflect.Type, s string) (reflect.Value, error) {
	switch {
	case t.Kind() == reflect.Bool || t == durationType || t == bytesType:
		return decodeString(t, s)
	case t.Kind() >= reflect.Int && t.Kind() <= reflect.Int64 && t != rateType:
		n, err := strconv.ParseInt(text.Whole(s), 10, 64)
		if err != nil {
			return reflect.Value{}, mismatch(t, s)
		}
		return decodeTOML(t, n)
	case t.Kind() >= reflect.Uint && t.Kind() <= reflect.Uint64:
		return decodeUint(t, s)
	case t.Kind() == reflect.Float64:
		f, err := strconv.ParseFloat(text.Trim(s), 64)
		if err != nil {
			return reflect.Value{}, mismatch(t, s)
		}
		return reflect.ValueOf(f), nil
	}
	return decodeString(t, s)
}

// decodeUint supports values above the range of int64.
func decodeUint(t reflect.Type, s string) (reflect.Value, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(text.Whole(s), "+"), 10, 64)
	if err != nil || reflect.Zero(t).OverflowUint(n) {
		return reflect.Value{}, mismatch(t, s)
	}
	return reflect.ValueOf(n).Convert(t), nil
}

func decodeTOML(t reflect.Type, v any) (reflect.Value, error) {
	switch v := v.(type) {
	case string:
		return decodeText(t, v)
	case bool:
		if t.Kind() == reflect.Bool {
			return reflect.ValueOf(v).Convert(t), nil
		}
	case float64:
		if t.Kind() == reflect.Float64 {
			return reflect.ValueOf(v), nil
		}
		if whole := int64(v); float64(whole) == v && t != amountType {
			if out, ok := decodeInt(t, whole); ok {
				return out, nil
			}
		}
	case int64:
		if out, ok := decodeInt(t, v); ok {
			return out, nil
		}
	}
	return reflect.Value{}, mismatch(t, v)
}

// decodeInt accepts a plain number. Durations and rates need a unit, except for 0.
func decodeInt(t reflect.Type, n int64) (v reflect.Value, ok bool) {
	v = reflect.New(t).Elem()
	switch {
	case t.Kind() == reflect.Bool:
		v.SetBool(n == 1)
		return v, n == 0 || n == 1
	case t == amountType:
		return reflect.ValueOf(Amount{Bytes: Bytes(n)}), n >= 0
	case t == bytesType || t == durationType || t == rateType:
		v.SetInt(n)
		return v, n == 0 || t == bytesType && n > 0
	case v.CanInt():
		v.SetInt(n)
		return v, !v.OverflowInt(n)
	case v.CanUint():
		v.SetUint(uint64(n))
		return v, n >= 0 && !v.OverflowUint(uint64(n))
	case v.CanFloat():
		v.SetFloat(float64(n))
		return v, true
	}
	return v, false
}

// decodeString converts a string from TOML or a text.
func decodeString(t reflect.Type, s string) (reflect.Value, error) {
	var out any
	var err error
	switch {
	case t == durationType:
		out, err = parseDuration(s)
	case t == hostPortType:
		out, err = parseHostPort(s)
	case t == bytesType:
		out, err = ParseBytes(s)
	case t == amountType:
		out, err = parseAmount(s)
	case t == rateType:
		out, err = ParseRate(s)
	case t.Kind() == reflect.Bool:
		on, ok := ParseBool(s)
		if out = on; !ok {
			err = errForm{}
		}
	case t.Kind() == reflect.String:
		choice, ok := choose(t, s)
		if out = choice; !ok {
			err = errForm{}
		}
	default:
		err = errForm{}
	}
	if err != nil {
		return reflect.Value{}, because(mismatch(t, s), err)
	}
	return reflect.ValueOf(out).Convert(t), nil
}

// split splits at commas and combines the occurrences. Surplus commas are ignored, since an empty entry may have a
// meaning, such as that everything is public.
func split(ts texts) []string {
	var out []string
	for _, s := range ts {
		for part := range strings.SplitSeq(s, ",") {
			if part = text.Trim(part); part != "" || !strings.Contains(s, ",") {
				out = append(out, part)
			}
		}
	}
	return out
}

// commaInURL matches a URL with a comma inside a segment of its path, or in its query.
var commaInURL = regexp.MustCompile(`^\w+://[^/,]*/[^,]*[^/,],`)

// manyURLs reports whether the parts are separate URLs and not one URL that contains commas.
func manyURLs(parts []string) bool {
	return len(parts) > 1 && !slices.ContainsFunc(parts, func(s string) bool { return !aURL.MatchString(s) })
}

func anys(ss []string) []any {
	out := make([]any, len(ss))
	for i, s := range ss {
		out[i] = s
	}
	return out
}
