package config

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// errMismatch is a value in the wrong form.
type errMismatch struct{ found, want string }

func (e errMismatch) Error() string { return "found " + e.found + ", want " + e.want }

func mismatch(t reflect.Type, v any) error {
	return errMismatch{found: describe(v), want: form(t)}
}

// because adds the reason in err.
func because(m error, err error) error {
	if e, ok := err.(errForm); ok && e.why != "" {
		return errMismatch{found: m.(errMismatch).found, want: m.(errMismatch).want + ": " + e.why}
	}
	return m
}

// form describes the values that a setting of type t accepts.
func form(t reflect.Type) string {
	switch {
	case isValue(t):
		return reflect.New(t).Interface().(Value).Form()
	case t.Kind() == reflect.Pointer:
		return form(t.Elem())
	case isList(t):
		return "a list, each entry " + form(t.Elem())
	case t == durationType:
		return `a duration such as "10s" or "500ms"`
	case t == hostPortType:
		return `host:port such as "[::]:443"`
	case t == bytesType:
		return `bytes such as 4096, "512MB" or "8GiB"`
	case t == amountType:
		return `bytes such as "8GiB", or a share such as "75%"`
	case t == rateType:
		return `bits per second such as "25Mbps"`
	}
	return formOfKind(t)
}

func formOfKind(t reflect.Type) string {
	zero := reflect.Zero(t)
	switch {
	case t.Kind() == reflect.Bool:
		return "true or false"
	case zero.CanInt():
		return "a whole number"
	case zero.CanUint():
		return "a whole number, 0 or more"
	case zero.CanFloat():
		return "a number"
	case len(choicesOf(t)) > 0:
		return "one of " + strings.Join(choicesOf(t), ", ")
	}
	return "text"
}

// describe shows a value that was found, shortened.
func describe(v any) string {
	switch v := v.(type) {
	case string:
		if len(v) > 60 {
			v = v[:60] + "…"
		}
		return strconv.Quote(v)
	case []any:
		return "a list"
	case map[string]any:
		return "a table"
	case bool, int64, float64:
		return fmt.Sprint(v)
	}
	return "a date or time"
}

// choose returns the choice of t that s means, in any case and by any synonym. If t has no choices, it returns s,
// trimmed only if it is a URL.
func choose(t reflect.Type, s string) (choice string, ok bool) {
	choices := choicesOf(t)
	if len(choices) == 0 {
		if trimmed := text.Trim(s); aURL.MatchString(trimmed) {
			return trimmed, true
		}
		return s, true
	}
	if slices.Contains(choices, s) {
		return s, true
	}
	s = strings.ToLower(text.Trim(s))
	if t.Implements(synonymType) {
		s = cmp.Or(reflect.Zero(t).Interface().(Synonyms).Synonyms()[s], s)
	}
	s = strings.ReplaceAll(s, "_", "-")
	if tolerant, ok := reflect.Zero(t).Interface().(Tolerant); ok && slices.Contains(tolerant.Tolerated(), s) {
		return s, true
	}
	return s, slices.Contains(choices, s)
}

var aURL = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*://`)

// ParseBool parses true and false, yes and no, on and off, 1 and 0, in any case.
func ParseBool(s string) (on, ok bool) {
	switch strings.ToLower(text.Trim(s)) {
	case "true", "t", "yes", "y", "on", "1":
		return true, true
	case "false", "f", "no", "n", "off", "0":
		return false, true
	}
	return false, false
}

func choicesOf(t reflect.Type) []string {
	if !t.Implements(choiceType) {
		return nil
	}
	return reflect.Zero(t).Interface().(Choice).Choices()
}
