// Package text reads text that people type or save, in the forms produced by editors, spreadsheets and other programs.
// All files and values from people go through it, so that all are treated alike:
//
//	[Decode]     a file in any Unicode encoding, with or without a byte order mark
//	[Check]      the place where a file is not valid text
//	[JSON]       a JSON document, with the place and cause of errors
//	[Trim]       a value without white space copied along with it
//	[FirstLine]  the value in a file that contains one, such as a key
//	[KeyWords]   an operator's key, and the words after it
//	[WebURL]     an http:// or https:// URL
//
// Package address parses the URLs of relays; package config parses settings, durations, sizes and booleans.
package text

import (
	"bytes"
	"errors"
	"io/fs"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Trim removes surrounding white space of all kinds, including invisible characters.
func Trim(s string) string { return strings.TrimFunc(s, isSpace) }

// FirstLine returns the value in a file that contains one, such as a key: its first line, trimmed.
func FirstLine(doc []byte) string {
	line, _, _ := bytes.Cut(Decode(doc), []byte("\n"))
	return Trim(string(line))
}

func isSpace(r rune) bool {
	switch r {
	case 0x200b, 0x2060, 0xfeff: // zero width
		return true
	}
	return unicode.IsSpace(r)
}

// WebURL parses an http:// or https:// URL with a host. The error does not contain the URL, which may hold a secret.
func WebURL(s string) (*url.URL, error) {
	u, err := url.Parse(Trim(s))
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("not an http:// or https:// URL")
	}
	return u, nil
}

var secretForm = regexp.MustCompile(`^(eyJ[A-Za-z0-9_-]{16}|(ok|ak|sk|nt|whsec)_\S{8}|\{)`)

// IsSecret reports whether a value looks like a token or key. People sometimes enter one instead of the name of its
// file.
func IsSecret(s string) bool { return secretForm.MatchString(Trim(s)) }

// hiddenName is shown instead of such a file name.
const hiddenName = "(not shown: it reads like a secret and not like the name of a file)"

// FileName returns a file name as it may be shown.
func FileName(s string) string {
	random := len(s) >= MinKey && !strings.ContainsAny(s, `./\`) && strings.ContainsAny(s, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ")
	if IsSecret(s) || strings.Contains(s, "://") || random {
		return hiddenName
	}
	return s
}

// FileError removes a file name that may be a secret from an error of package os. A file without permission exists, so
// its name is shown.
func FileError(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok && !errors.Is(err, fs.ErrPermission) && FileName(e.Path) != e.Path {
		return &fs.PathError{Op: e.Op, Path: hiddenName, Err: e.Err}
	}
	return err
}

// MinKey is the minimum length of an operator's key, in bytes.
const MinKey = 16

// KeyWords splits the line of an operator's key into the key and the words after it, without a comment. Keys that
// "moqmesh-control operator-key" did not make may hold spaces: such a line is all key, unless it has three words and the
// first is as long as a key has to be.
func KeyWords(line string) (key string, words []string) {
	all := strings.Fields(line)
	if i := slices.IndexFunc(all, func(word string) bool { return word[0] == '#' }); i > 0 {
		all = all[:i]
	}
	if strings.HasPrefix(line, "ok_") || len(all) == 3 && len(all[0]) >= MinKey {
		return all[0], all[1:]
	}
	return line, nil
}
