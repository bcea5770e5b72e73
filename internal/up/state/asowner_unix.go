//go:build unix

package state

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// AsOwner calls do with the rights of the folder's owner, if this process is root's. What do creates then belongs to the
// service, and the service's settings cannot make root read or write files for it. The rights apply to all goroutines.
func (f Folder) AsOwner(do func() error) (err error) {
	info, err := os.Stat(string(f))
	if err != nil || os.Geteuid() != 0 {
		return do() // it explains a missing folder
	}
	owner := info.Sys().(*syscall.Stat_t)
	if owner.Uid == 0 {
		return do()
	}
	gid := os.Getegid()
	groups, err := syscall.Getgroups()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, syscall.Seteuid(0), syscall.Setegid(gid), syscall.Setgroups(groups)) }()
	err = errors.Join(syscall.Setgroups(groupsOf(int(owner.Uid))), syscall.Setegid(int(owner.Gid)), syscall.Seteuid(int(owner.Uid)))
	if err != nil {
		return fmt.Errorf("become the owner of %s: %w", f, err)
	}
	return do()
}

// groupsOf returns the supplementary groups of a user. One without an entry, as in a container, has none.
func groupsOf(uid int) (groups []int) {
	u, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return nil
	}
	ids, _ := u.GroupIds()
	for _, id := range ids {
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return groups
}
