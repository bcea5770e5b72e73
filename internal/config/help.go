package config

import (
	"cmp"
	"fmt"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Help is the text of --help: one entry for each setting, grouped by table.
func (s *Schema[T]) Help() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nUsage: %s [FLAGS] [FILE.toml]\n\n", s.options.Summary, s.options.Program)
	if s.options.Example != "" {
		b.WriteString(s.options.Example + "\n\n")
	}
	b.WriteString("Flags override environment variables, and these override the file.\n\n")
	for _, line := range [][2]string{
		{"-h, --help", "print this and exit"},
		{"-V, --version", "print the version and exit"},
		{"    --print-config", "print each setting with its origin and exit"},
	} {
		fmt.Fprintf(&b, "  %-22s %s\n", line[0], line[1])
	}
	table := "-"
	for _, k := range s.Keys() {
		if k.table != table {
			table = k.table
			fmt.Fprintf(&b, "\n%s\n", heading(table))
		}
		writeHelp(&b, k)
		if k.Was != "" {
			fmt.Fprintf(&b, "      Deprecated: --%s  [key %s, env %s]\n", flagName(k.Was), k.Was, s.options.Prefix+envName(k.Was))
		}
	}
	return b.String()
}

func heading(table string) string {
	if table == "" {
		return "top level"
	}
	return "[" + table + "]"
}

func writeHelp(b *strings.Builder, k Key) {
	name, _ := strings.CutPrefix(k.Name, k.table+".")
	if k.Flag == "" {
		fmt.Fprintf(b, "  %s  (in the file only)\n", name)
	} else {
		fmt.Fprintf(b, "  --%s  [key %s, env %s]\n", k.Flag, name, k.Env)
	}
	form := k.Form
	if k.Default != "" {
		form += "; default " + k.Default
	}
	for _, text := range []string{k.Help, form} {
		for _, line := range wrap(text, 72) {
			fmt.Fprintf(b, "      %s\n", line)
		}
	}
}

// wrap breaks text at spaces into lines of at most width bytes.
func wrap(text string, width int) (lines []string) {
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}

// Key describes one setting for documentation.
type Key struct {
	Name    string // canonical dotted key
	Flag    string // without dashes, "" for none
	Env     string // "" for none
	Form    string // what is accepted
	Default string // as written in TOML, "" when the default is to be unset
	Help    string
	Live    bool     // a reload applies a change
	Inert   string   // why it has no effect, "" = it has
	Old     []string // released keys that mean the same
	Was     string   // its earlier key, which works without a warning; "" = none

	table string
}

// Keys lists the settings in the order of the struct.
func (s *Schema[T]) Keys() []Key {
	defaults := reflect.ValueOf(&s.defaults).Elem()
	keys := make([]Key, len(s.fields))
	for i, f := range s.fields {
		keys[i] = Key{
			Name: f.Key, Flag: f.Flag, Env: f.Env, Form: form(f.typ), Help: f.Help,
			Default: f.write(defaults.FieldByIndex(f.index)), Live: f.live, Inert: f.inert, table: f.table,
			Was: f.was,
		}
		for _, sp := range s.spellings {
			if sp.field == f && sp.alias != nil && !sp.alias.Silent && sp.key != "" {
				keys[i].Old = append(keys[i].Old, sp.key)
			}
		}
	}
	return keys
}

// Print returns cfg as TOML, with the origin of each value. Secrets are hidden and unset settings omitted.
func (s *Schema[T]) Print(cfg T, r *Report) string {
	var b strings.Builder
	root := reflect.ValueOf(&cfg).Elem()
	for _, f := range s.fields {
		_, set := r.Origins[f.Key]
		text := f.write(root.FieldByIndex(f.index))
		if text == "" && !set {
			continue
		}
		fmt.Fprintf(&b, "%-44s # %s\n", f.Key+" = "+cmp.Or(text, `""`), r.Origins[f.Key])
	}
	return b.String()
}

// write gives v as TOML, or "" when it is unset.
func (f *field) write(v reflect.Value) string {
	if v.IsZero() && (v.Kind() == reflect.Pointer || v.Kind() == reflect.String || v.Kind() == reflect.Slice ||
		v.Kind() == reflect.Map || v.Type() == amountType || isValue(v.Type())) {
		return ""
	}
	if f.secret == "yes" {
		return `"(hidden)"`
	}
	return write(v, f.secret)
}

func write(v reflect.Value, secret string) string {
	switch {
	case isValue(v.Type()):
		p := reflect.New(v.Type())
		p.Elem().Set(v)
		return p.Interface().(Value).String()
	case v.Kind() == reflect.Pointer:
		return write(v.Elem(), secret)
	case v.Type() == durationType:
		return strconv.Quote(formatDuration(v.Interface().(time.Duration)))
	case v.Type() == bytesType || v.Type() == amountType || v.Type() == rateType:
		return strconv.Quote(fmt.Sprint(v.Interface()))
	case v.Kind() == reflect.String && text.IsSecret(v.String()): // where the name of its file was wanted
		return `"(hidden)"`
	case v.Kind() == reflect.String && secret == "url":
		return strconv.Quote(RedactURL(v.String()))
	case v.Kind() == reflect.String:
		return strconv.Quote(v.String())
	case v.Kind() == reflect.Slice:
		return writeList(v, secret)
	}
	return fmt.Sprint(v.Interface())
}

func writeList(v reflect.Value, secret string) string {
	parts := make([]string, v.Len())
	for i := range parts {
		parts[i] = write(v.Index(i), secret)
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// RedactURL removes user info and query from a URL, because they may contain credentials. A string that is not a URL is
// hidden completely.
func RedactURL(s string) string {
	u, err := url.Parse(s)
	if err != nil || !strings.Contains(s, "://") && strings.Contains(strings.ToLower(s), "password") { // a connection string of libpq
		return "(hidden)"
	}
	u.User, u.RawQuery, u.Fragment = nil, "", ""
	return u.String()
}
