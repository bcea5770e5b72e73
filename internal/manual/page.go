package manual

import (
	"cmp"
	"fmt"
	"strings"
)

// Page is the man page, in the macros of man(7).
func (c *Command) Page(version string) string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH %s 1 \"\" \"moqmesh %s\"\n", strings.ToUpper(c.Name), version)
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", c.Name, roff(c.Summary))
	fmt.Fprintf(&b, ".SH SYNOPSIS\n.B %s\n%s\n", c.Name, roff(c.Synopsis))
	if c.About != "" {
		b.WriteString(".SH DESCRIPTION\n" + paragraphs(c.About))
	}
	for _, s := range c.Sections {
		fmt.Fprintf(&b, ".SH %s\n", roff(strings.ToUpper(s.Title)))
		writeFlags(&b, s.Flags)
	}
	if len(c.Commands) > 0 {
		b.WriteString(".SH COMMANDS\n")
	}
	c.writeCommands(&b)
	b.WriteString(".SH SEE ALSO\nThe manual in /usr/share/doc/moqmesh, or at https://github.com/moqmesh/moqmesh\n")
	return b.String()
}

// writeCommands writes all commands that do something themselves.
func (c *Command) writeCommands(b *strings.Builder) {
	for _, sub := range c.Commands {
		if len(sub.Commands) == 0 {
			fmt.Fprintf(b, ".SS %s\n", roff(strings.TrimSpace(sub.Name+" "+sub.Synopsis)))
			if sub.About == "" {
				b.WriteString(roff(strings.ToUpper(sub.Summary[:1])+sub.Summary[1:]) + ".\n")
			}
			b.WriteString(paragraphs(sub.About))
			for _, s := range sub.Sections {
				writeFlags(b, s.Flags)
			}
		}
		sub.writeCommands(b)
	}
}

func writeFlags(b *strings.Builder, flags []Flag) {
	for _, f := range flags {
		name := cmp.Or(f.Name, "(in the file only)")
		fmt.Fprintf(b, ".TP\n.B %s", roff(name))
		if f.Value != "" {
			fmt.Fprintf(b, " \\fI%s\\fR", roff(f.Value))
		}
		b.WriteString("\n" + roff(f.About) + "\n")
		for _, note := range f.Notes {
			b.WriteString(".br\n" + roff(note) + "\n")
		}
	}
}

// paragraphs fills text anew, but leaves indented lines as they are.
func paragraphs(text string) string {
	var b strings.Builder
	for i, p := range strings.Split(strings.Trim(text, "\n"), "\n\n") {
		if p = strings.Trim(p, "\n"); p == "" {
			continue
		}
		if i > 0 {
			b.WriteString(".PP\n")
		}
		if strings.HasPrefix(p, " ") || strings.Contains(p, "\n ") {
			b.WriteString(".nf\n" + roff(p) + "\n.fi\n")
		} else {
			b.WriteString(roff(p) + "\n")
		}
	}
	return b.String()
}

// special are the characters that roff would take for something else, or print as others.
var special = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", "\\`", "^", `\(ha`, "~", `\(ti`, "\n.", "\n\\&.")

// roff writes text so that it is printed as it is.
func roff(text string) string {
	if strings.HasPrefix(text, ".") {
		return `\&` + special.Replace(text)
	}
	return special.Replace(text)
}
