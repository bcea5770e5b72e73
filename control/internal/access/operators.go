package access

import (
	"context"
	"crypto/subtle"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Role says what an operator may do. Each includes the ones before it.
type Role string

// The roles.
const (
	Read       Role = "read"       // see everything
	Operate    Role = "operate"    // manage streams, viewers, relays and alerts
	Administer Role = "administer" // manage accounts and their keys
)

var roles = []Role{Read, Operate, Administer}

// Includes reports whether who has role r may do what needs another one.
func (r Role) Includes(needed Role) bool {
	return slices.Index(roles, r) >= slices.Index(roles, needed)
}

// Operator is a line in the file of operators' keys.
type Operator struct {
	Name string
	Role Role
	hash string // of the key
}

// Operators are those of a file, which is watched. There are none without a file.
type Operators struct{ keyFile[Operator] }

// parseOperators reads a key on each line, which a name and a role may follow. Who has only a key administers, as
// everybody did in the first release.
func parseOperators(doc []byte) ([]Operator, error) {
	var all []Operator
	err := eachKey(doc, func(n int, line string) error {
		o := Operator{Role: Administer}
		key, words := text.KeyWords(line)
		if len(words) > 0 {
			if len(words) != 2 || !slices.Contains(roles, Role(strings.ToLower(words[1]))) {
				return fmt.Errorf("line %d: after the key, want a name and a role, such as: anna operate; roles are read, operate and administer", n)
			}
			o.Name, o.Role = words[0], Role(strings.ToLower(words[1]))
		}
		if err := longEnough(n, key); err != nil {
			return err
		}
		if o.hash = Hash(key); o.Name == "" {
			o.Name = "key " + o.hash[:8]
		}
		if slices.ContainsFunc(all, func(other Operator) bool { return other.hash == o.hash && other != o }) {
			return fmt.Errorf("line %d: an earlier line gives this key another name or role", n)
		}
		all = append(all, o)
		return nil
	})
	return all, err
}

// Refused says what is wrong with the newest file; "" = nothing is.
func (o *Operators) Refused() string {
	if o.file != nil {
		if err := o.file.Status().Err; err != nil {
			return err.Error()
		}
	}
	return ""
}

// Find returns the operator with a key, in constant time.
func (o *Operators) Find(key string) (found Operator, ok bool) {
	given := []byte(Hash(key))
	for _, known := range o.keys() {
		if subtle.ConstantTimeCompare(given, []byte(known.hash)) == 1 {
			found, ok = known, true
		}
	}
	return found, ok
}

// Open reads the file for the first time; "" = there is none.
func (o *Operators) Open(ctx context.Context, name string, log *slog.Logger) error {
	return o.open(ctx, name, parseOperators, log)
}
