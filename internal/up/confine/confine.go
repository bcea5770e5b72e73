// Package confine tells which files a service can use: as its user, and within the sandbox of its systemd unit.
package confine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// UnitName is the unit of the package.
const UnitName = "moqmesh-up"

// Unit is what systemd.exec(5) lets the processes of a unit see and write. The zero value restricts nothing.
type Unit struct {
	InUse       bool     // whether it is enabled or running
	Environment []string // as NAME=value
	User        string
	Groups      []string // besides those of User

	readOnly bool     // everything but writable
	hidden   []string // except for visible and writable
	visible  []string
	writable []string
}

// ReadUnit asks systemd for the unit with its drop-ins. Without systemd or the unit, it returns the zero value.
func ReadUnit(ctx context.Context) Unit {
	const properties = "LoadState,UnitFileState,ActiveState,Environment,User,SupplementaryGroups,StateDirectory," +
		"ProtectSystem,ProtectHome,PrivateTmp,ReadWritePaths,BindPaths,BindReadOnlyPaths"
	out, _ := exec.CommandContext(ctx, "systemctl", "show", "--property="+properties, UnitName+".service").Output()
	return ParseUnit(string(out))
}

// ParseUnit reads the output of "systemctl show".
func ParseUnit(shown string) (u Unit) {
	values := make(map[string]string)
	for line := range strings.Lines(shown) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] += " " + value
	}
	is := func(name, value string) bool { return strings.TrimSpace(values[name]) == value }
	if !is("LoadState", "loaded") {
		return u
	}
	u = Unit{
		InUse: is("UnitFileState", "enabled") || !is("ActiveState", "inactive"), Environment: words(values["Environment"]),
		User: strings.TrimSpace(values["User"]), Groups: words(values["SupplementaryGroups"]), readOnly: is("ProtectSystem", "strict"),
		visible: mountPoints(values["BindReadOnlyPaths"]), writable: mountPoints(values["BindPaths"]),
	}
	if is("ProtectHome", "yes") || is("ProtectHome", "tmpfs") {
		u.hidden = append(u.hidden, "/home", "/root", "/run/user")
	}
	if !is("PrivateTmp", "no") {
		u.hidden = append(u.hidden, "/tmp", "/var/tmp")
	}
	for _, path := range mountPoints(values["ReadWritePaths"]) {
		if !within(path, u.hidden) { // it does not uncover them
			u.writable = append(u.writable, path)
		}
	}
	for _, name := range words(values["StateDirectory"]) {
		u.writable = append(u.writable, "/var/lib/"+name)
	}
	return u
}

// words splits a list, in which systemctl puts double quotes around a word with spaces.
func words(list string) (all []string) {
	for i, piece := range strings.Split(list, `"`) {
		if i%2 == 1 {
			all = append(all, piece)
		} else {
			all = append(all, strings.Fields(piece)...)
		}
	}
	return all
}

// mountPoints returns the paths of a list, or the destinations of its SOURCE:DESTINATION:OPTIONS.
func mountPoints(list string) (paths []string) {
	for _, word := range words(list) {
		fields := strings.Split(strings.TrimLeft(word, "-+"), ":")
		paths = append(paths, filepath.Clean(fields[min(1, len(fields)-1)]))
	}
	return paths
}

func within(path string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		return path == folder || strings.HasPrefix(path, strings.TrimSuffix(folder, "/")+"/")
	})
}

// Check returns why the unit's processes cannot read an absolute path, or write below it, and what to do.
func (u Unit) Check(path string, write bool) error {
	target := resolve(path)
	for _, p := range []string{filepath.Clean(path), target} {
		if within(p, u.hidden) && !within(p, u.visible) && !within(p, u.writable) {
			return fmt.Errorf("the unit %s cannot see %s, since it hides %s: use a place such as /etc/moqmesh or /srv",
				UnitName, p, strings.Join(u.hidden, ", "))
		}
	}
	opensTarget := func(folder string) bool { return within(target, []string{resolve(folder)}) }
	if write && u.readOnly && !slices.ContainsFunc(u.writable, opensTarget) {
		return fmt.Errorf("the unit %s may not write to %s: %s", UnitName, target, allowWriting(target))
	}
	return nil
}

func allowWriting(folder string) string {
	if strings.Contains(folder, " ") {
		folder = `"` + folder + `"`
	}
	return fmt.Sprintf("run 'systemctl edit %s', add ReadWritePaths=%s below [Service], and restart the unit", UnitName, folder)
}

// resolve follows the symbolic links in the part of a path that exists.
func resolve(path string) string {
	path = filepath.Clean(path)
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}

// Check returns why a user cannot read an absolute path, or write below it, and what to do. A folder to write to may be missing,
// if the user can create it.
func (u User) Check(path string, write bool) error {
	existing := path
	err := u.access(existing, write)
	for write && errors.Is(err, fs.ErrNotExist) && filepath.Dir(existing) != existing {
		existing = filepath.Dir(existing)
		err = u.access(existing, write)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%s is on a read-only file system. Under systemd, %s", path, allowWriting(resolve(path)))
	case errors.Is(err, fs.ErrPermission) && write:
		return fmt.Errorf("the user %s may not write to %s: run 'install -d -o %[1]s %[2]s'", u.Name, path)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("the user %s may not read %s: run 'chown %[1]s %[2]s', and let that user enter its folders", u.Name, path)
	}
	return &fs.PathError{Op: "open", Path: path, Err: err}
}
