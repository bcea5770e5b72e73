package control

import (
	"crypto/subtle"
	"fmt"
	"net/http"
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

// includes reports whether who has role r may do what needs another one.
func (r Role) includes(needed Role) bool {
	return slices.Index(roles, r) >= slices.Index(roles, needed)
}

// keyHolder is a line in the file of operators' keys.
type keyHolder struct {
	name string
	role Role
	hash string // of the key
}

// operators are those of a file, which is watched. There are none without a file.
type operators struct{ keyFile[keyHolder] }

// parseOperators reads a key on each line, which a name and a role may follow. Who has only a key administers, as
// everybody did in the first release.
func parseOperators(doc []byte) ([]keyHolder, error) {
	var all []keyHolder
	err := eachKey(doc, func(n int, line string) error {
		o := keyHolder{role: Administer}
		key, words := text.KeyWords(line)
		if len(words) > 0 {
			if len(words) != 2 || !slices.Contains(roles, Role(strings.ToLower(words[1]))) {
				return fmt.Errorf("line %d: after the key, want a name and a role, such as: anna operate; roles are read, operate and administer", n)
			}
			o.name, o.role = words[0], Role(strings.ToLower(words[1]))
		}
		if err := longEnough(n, key); err != nil {
			return err
		}
		if o.hash = hash(key); o.name == "" {
			o.name = "key " + o.hash[:8]
		}
		if slices.ContainsFunc(all, func(other keyHolder) bool { return other.hash == o.hash && other != o }) {
			return fmt.Errorf("line %d: an earlier line gives this key another name or role", n)
		}
		all = append(all, o)
		return nil
	})
	return all, err
}

// refused says why the newest file is not in use; "" = it is.
func (o *operators) refused() string {
	if o.file != nil {
		if err := o.file.Status().Err; err != nil {
			return err.Error()
		}
	}
	return ""
}

// find returns the operator with a key, in constant time.
func (o *operators) find(key string) (found keyHolder, ok bool) {
	given := []byte(hash(key))
	for _, known := range o.keys() {
		if subtle.ConstantTimeCompare(given, []byte(known.hash)) == 1 {
			found, ok = known, true
		}
	}
	return found, ok
}

// errRole refuses an operator whose role does not suffice.
func errRole(o keyHolder, needed Role) error {
	return problem(http.StatusForbidden, fmt.Sprintf("this takes the role %s; %s has the role %s", needed, o.name, o.role))
}

// operator checks an operator's key and role.
func (s *Server) operator(key string, needed Role) (c caller, err error) {
	var ok bool
	if c.operator, ok = s.operators.find(key); !ok {
		return c, errNoAccess
	}
	if !c.operator.role.includes(needed) {
		return c, errRole(c.operator, needed)
	}
	return c, nil
}
