package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Problem is one error in a fleet file.
type Problem struct {
	Line   int    `json:"line"`   // from 1
	Column int    `json:"column"` // from 1, in bytes
	Text   string `json:"text"`
	File   string `json:"file,omitempty"` // file name; "" = not known
}

// String returns the line for operators: "fleet: ", the text and the place.
func (p Problem) String() string {
	if p.File == "" {
		return fmt.Sprintf("fleet: %s (line %d, column %d)", p.Text, p.Line, p.Column)
	}
	return fmt.Sprintf("fleet: %s (%s:%d:%d)", p.Text, p.File, p.Line, p.Column)
}

// Problems lists all errors in a fleet file, in order. It is the error returned by Parse, with one line for each.
type Problems []Problem

// In returns the problems with a file name.
func (p Problems) In(file string) Problems {
	named := slices.Clone(p)
	for i := range named {
		named[i].File = file
	}
	return named
}

func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i := range p {
		lines[i] = p[i].String()
	}
	return strings.Join(lines, "\n")
}

// position is a place in the file.
type position struct{ line, column int }

// MaxProblems limits the list; one more entry gives the number of further problems.
const MaxProblems = 100

// problems collects errors and warnings.
type problems struct{ all, warnings Problems }

func (p *problems) sorted() Problems {
	slices.SortStableFunc(p.all, func(a, b Problem) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) })
	if more := len(p.all) - MaxProblems; more > 0 {
		p.all = p.all[:MaxProblems]
		p.add(position{p.all[MaxProblems-1].Line, p.all[MaxProblems-1].Column}, "%d more problems from here on", more)
	}
	return p.all
}

func (p *problems) add(at position, format string, args ...any) {
	p.all = append(p.all, Problem{Line: at.line, Column: at.column, Text: fmt.Sprintf(format, args...)})
}

// warn adds a warning.
func (p *problems) warn(at position, format string, args ...any) {
	p.warnings = append(p.warnings, Problem{Line: at.line, Column: at.column, Text: fmt.Sprintf(format, args...)})
}
