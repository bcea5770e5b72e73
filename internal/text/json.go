package text

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// JSON is [json.Unmarshal] for files that people edit. Syntax errors are an [*Error] with the place and, for common
// mistakes, the remedy.
func JSON(doc []byte, into any) error {
	doc = bytes.TrimRight(Decode(doc), " \t\r\n")
	err := json.Unmarshal(doc, into)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at := mistakeOffset(doc)
		line, column := Place(doc, at)
		return &Error{line, column, explainSyntax(doc, at, syntax)}
	}
	return err
}

// mistakeOffset returns where a document stops being JSON. [json.SyntaxError] only has the end of the offending text.
func mistakeOffset(doc []byte) int {
	err := jsonv2.Unmarshal(doc, new(jsontext.Value), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok && !errors.Is(err, io.ErrUnexpectedEOF) {
		return int(syntax.ByteOffset)
	}
	return len(doc)
}

// explainSyntax explains a syntax error.
func explainSyntax(doc []byte, at int, err error) string {
	if len(doc) == 0 {
		return "the file is empty"
	}
	if at >= len(doc) {
		return "the file ends too early: a bracket or a quote is not closed"
	}
	before := bytes.TrimRight(doc[:at], " \t\r\n")
	switch c := doc[at]; {
	case (c == ']' || c == '}') && bytes.HasSuffix(before, []byte(",")):
		return fmt.Sprintf("nothing follows the comma before %c: take it out", c)
	case c == '/' || c == '#':
		return "JSON has no comments"
	case c == '\'':
		return "text stands in double quotes"
	case c >= utf8.RuneSelf:
		if odd := Odd(doc[at:]); odd != "" {
			return odd
		}
	}
	return err.Error()
}

// Odd explains which character to type instead of the typographic one at the beginning of doc; "" = it is not one.
func Odd(doc []byte) string {
	r, _ := utf8.DecodeRune(doc)
	switch {
	case strings.ContainsRune("“”„‟«»″", r):
		return fmt.Sprintf("found the typographic quote %c, want a plain one: \"", r)
	case strings.ContainsRune("‘’‚‛′", r):
		return fmt.Sprintf("found the typographic quote %c, want a plain one: '", r)
	case r != '\n' && r > 0x7f && isSpace(r):
		return fmt.Sprintf("found a space of another kind (%U), want a plain one", r)
	}
	return ""
}
