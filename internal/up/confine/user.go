package confine

import (
	"os"
	"os/user"
	"strconv"
)

// User is whom a service runs as.
type User struct {
	Name string

	uid    int
	groups []int // the primary one first
}

// Self returns the user of this process.
func Self() User { return FindUser(strconv.Itoa(os.Geteuid())) }

// FindUser returns a user by name or number, with further groups. A number without an account has the group of that number, and
// an unknown name stands for the user of this process.
func FindUser(name string, groups ...string) User {
	uid, notNumber := strconv.Atoi(name)
	account, err := user.Lookup(name)
	if notNumber == nil {
		account, err = user.LookupId(name)
	}
	switch {
	case err != nil && notNumber != nil:
		return Self()
	case err != nil:
		return User{Name: name, uid: uid, groups: []int{uid}}
	}
	u := User{Name: account.Username}
	u.uid, _ = strconv.Atoi(account.Uid) // only Windows has other ids, and ignores them
	ids, _ := account.GroupIds()         // the primary group is known without them
	for _, group := range groups {
		if found, err := user.LookupGroup(group); err == nil {
			group = found.Gid
		}
		ids = append(ids, group)
	}
	for _, id := range append([]string{account.Gid}, ids...) {
		if gid, err := strconv.Atoi(id); err == nil {
			u.groups = append(u.groups, gid)
		}
	}
	return u
}
