package cli

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// FlagSet is the flags of one command, which may stand before, between and after
// its other arguments.
type FlagSet struct {
	*flag.FlagSet
	Synopsis string // the other arguments
	about    string // what the command does
}

func NewFlags(command, synopsis, about string) *FlagSet {
	f := &FlagSet{flag.NewFlagSet(command, flag.ContinueOnError), synopsis, about}
	f.SetOutput(io.Discard)
	f.Usage = func() {}
	return f
}

// DurationVar, BoolVar and Bool take what settings take: those of package flag know fewer forms.
func (f *FlagSet) DurationVar(p *time.Duration, name string, value time.Duration, usage string) {
	*p = value
	f.Var((*duration)(p), name, usage)
}

// BoolVar is like [FlagSet.DurationVar].
func (f *FlagSet) BoolVar(p *bool, name string, value bool, usage string) {
	*p = value
	f.Var((*toggle)(p), name, usage)
}

// Bool is like [FlagSet.DurationVar].
func (f *FlagSet) Bool(name string, value bool, usage string) *bool {
	p := new(bool)
	f.BoolVar(p, name, value, usage)
	return p
}

// SizeVar is IntVar for a number of bytes, which may have a unit.
func (f *FlagSet) SizeVar(p *int, name string, value int, usage string) {
	*p = value
	f.Var((*size)(p), name, usage)
}

type size int

func (n *size) Set(s string) error {
	if v, err := strconv.ParseInt(s, 0, strconv.IntSize); err == nil { // as package flag reads it
		*n = size(v)
		return nil
	}
	v, err := config.ParseBytes(s)
	if err != nil || v > math.MaxInt {
		return ErrParse
	}
	*n = size(v)
	return nil
}

func (n *size) Get() any       { return config.Bytes(*n) }
func (n *size) String() string { return strconv.Itoa(int(*n)) }

// ErrParse is what explain looks for.
var ErrParse = errors.New("parse error")

type duration time.Duration

func (d *duration) Set(s string) error {
	v, err := config.ParseDuration(s)
	if err != nil {
		return ErrParse
	}
	*d = duration(v)
	return nil
}

func (d *duration) Get() any       { return time.Duration(*d) }
func (d *duration) String() string { return time.Duration(*d).String() }

type toggle bool

func (b *toggle) Set(s string) error {
	v, ok := config.ParseBool(s)
	if !ok {
		return ErrParse
	}
	*b = toggle(v)
	return nil
}

func (b *toggle) Get() any         { return bool(*b) }
func (b *toggle) String() string   { return strconv.FormatBool(bool(*b)) }
func (b *toggle) IsBoolFlag() bool { return true }

// dashes writes flags in errors as the help does.
var dashes = strings.NewReplacer("for flag -", "for flag --", "argument: -", "argument: --")

var parseError = regexp.MustCompile(`^invalid (?:boolean )?value (".*") for (?:flag )?-(\S+): (?:parse error|value out of range)$`)

// explain rewords an error of package flag, which does not say what is accepted.
func (f *FlagSet) explain(err error) string {
	m := parseError.FindStringSubmatch(err.Error())
	if m == nil {
		return dashes.Replace(err.Error())
	}
	want := "a whole number, 0 or more"
	if value, ok := f.Lookup(m[2]).Value.(flag.Getter); ok {
		switch value.Get().(type) {
		case time.Duration:
			want = `a duration such as "10s" or "500ms"`
		case config.Bytes:
			want = `bytes such as 4096, "512MB" or "8GiB"`
		case float64:
			want = "a number"
		case bool:
			want = "true or false"
		}
	}
	return fmt.Sprintf("--%s: found %s, want %s", m[2], m[1], want)
}

// ParseArgs returns the arguments that are not flags, at most max.
func (f *FlagSet) ParseArgs(args []string, max int) (others []string, err error) {
	args, literal := cut(args)
	for {
		err := f.Parse(args)
		if errors.Is(err, flag.ErrHelp) {
			return nil, &helpError{f}
		}
		if name, unknown := strings.CutPrefix(fmt.Sprint(err), "flag provided but not defined: -"); unknown {
			return nil, f.UsageErrorf("unknown flag --%s%s", name, config.Meant("--"+name, f.names()))
		}
		if err != nil {
			return nil, f.UsageErrorf("%s", f.explain(err))
		}
		if f.NArg() == 0 {
			break
		}
		others = append(others, f.Arg(0))
		args = f.Args()[1:]
	}
	if others = append(others, literal...); len(others) > max {
		return nil, f.UsageErrorf("unexpected argument %q", text.FileName(others[max]))
	}
	return others, nil
}

// names lists the flags as they are written.
func (f *FlagSet) names() (all []string) {
	f.VisitAll(func(fl *flag.Flag) { all = append(all, "--"+fl.Name) })
	return all
}

// cut splits args at "--": what follows is no flag.
func cut(args []string) (before, after []string) {
	if i := slices.Index(args, "--"); i >= 0 {
		return args[:i], args[i+1:]
	}
	return args, nil
}

// UsageErrorf says what is not right with the command line.
func (f *FlagSet) UsageErrorf(format string, args ...any) error {
	return &UsageError{f.Name(), fmt.Errorf(format, args...)}
}

// help is the answer to -h.
func (f *FlagSet) help() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s\n\n%s", strings.Join(strings.Fields(f.Name()+" [flags] "+f.Synopsis), " "), f.about)
	w := tabwriter.NewWriter(&b, 0, 8, 2, ' ', 0)
	heading := "\nFlags:\n"
	f.VisitAll(func(fl *flag.Flag) {
		value, about := described(fl)
		fmt.Fprintf(w, "%s  --%s\t%s\n", heading, strings.TrimSpace(fl.Name+" "+value), about+initial(fl))
		heading = ""
	})
	w.Flush()
	return b.String() + ExitStatusHelp
}

// described returns the word for the flag's value, "" if it takes none, and what it does.
func described(fl *flag.Flag) (value, about string) {
	value, about = flag.UnquoteUsage(fl)
	if _, ok := fl.Value.(*duration); ok && value == "value" {
		value = "duration"
	}
	return value, about
}

// initial is a default as the help shows it; nothing where it says nothing.
func initial(fl *flag.Flag) string {
	switch fl.DefValue {
	case "", "0", "0s", "false", "[]":
		return ""
	}
	return " (default " + fl.DefValue + ")"
}

// ListFlag returns a flag that may be repeated. With a separator one value may also hold
// several.
func ListFlag(list *[]string, separator string) flag.Value { return texts{list, separator} }

type texts struct {
	list      *[]string
	separator string
}

func (t texts) Set(value string) error {
	if t.separator == "" {
		*t.list = append(*t.list, value)
		return nil
	}
	for part := range strings.SplitSeq(value, t.separator) {
		if part = text.Trim(part); part != "" {
			*t.list = append(*t.list, part)
		}
	}
	return nil
}

func (t texts) String() string { return "" }

// Given says whether a flag was on the command line.
func (f *FlagSet) Given(name string) (found bool) {
	f.Visit(func(fl *flag.Flag) { found = found || fl.Name == name })
	return found
}
