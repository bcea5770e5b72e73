package sandbox

import (
	"bytes"
	"context"
	"debug/elf"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// maxScript is how many bytes of a wrapper script are searched for paths.
const maxScript = 64 << 10

var (
	// systemLibraries are readable as a whole, since libraries load further ones from there, such as drivers.
	systemLibraries = []string{"/lib", "/lib64", "/usr/lib", "/usr/lib64", "/usr/local/lib", "/usr/local/lib64"}
	// systemPrograms are the folders whose programs a wrapper script may run.
	systemPrograms = []string{"/bin", "/usr/bin", "/usr/local/bin"}

	absolutePath = regexp.MustCompile(`(?:^|[\s"'=:!(])(/[^\s"'=:;()$]+)`)
	// loadedLibrary matches a line such as "libc.so.6 => /lib/libc.so.6 (0x7f…)", which the loaders of glibc and musl print.
	loadedLibrary = regexp.MustCompile(`(?m)^\s*(?:\S+ => )?(/.*) \(0x[0-9a-f]+\)$`)
)

// files are what a program needs in order to start, besides the system's libraries.
type files struct {
	Programs []string // executable files and their interpreters
	// LibraryFolders hold libraries of the programs. Only the shared libraries in them are readable, since such a folder
	// can be anywhere, even beside the keys.
	LibraryFolders []string
}

// findFiles returns the files that some programs need in the environment env. It leaves out what it cannot read: the
// program then fails with its own message.
func findFiles(ctx context.Context, env, programs []string) files {
	var f files
	for _, path := range programs {
		f.addProgram(ctx, env, path)
	}
	return f
}

func (f *files) addProgram(ctx context.Context, env []string, path string) {
	path, err := filepath.EvalSymlinks(path) // the loader takes $ORIGIN from the real path
	if err != nil || !isExecutable(path) || slices.Contains(f.Programs, path) {
		return
	}
	if isScript(path) {
		f.Programs = append(f.Programs, path)
		f.addMentioned(ctx, env, path)
		return
	}
	loader, ok := readLoader(path)
	if !ok {
		return
	}
	f.Programs = append(f.Programs, path)
	if loader != "" {
		f.Programs = append(f.Programs, loader)
		f.addLibraries(ctx, env, loader, path)
	}
}

// addMentioned adds the programs and library folders that a script names by absolute paths, including its interpreter.
func (f *files) addMentioned(ctx context.Context, env []string, script string) {
	for _, match := range absolutePath.FindAllSubmatch(readHead(script, maxScript), -1) {
		path := string(match[1])
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			f.addLibraryFolder(path)
		} else {
			f.addProgram(ctx, env, path)
		}
	}
}

// addLibraries asks the dynamic loader where a program's libraries are, as ldd(1) does. That runs no code of the program.
func (f *files) addLibraries(ctx context.Context, env []string, loader, program string) {
	cmd := exec.CommandContext(ctx, loader, "--list", program)
	cmd.Env = append([]string{}, env...)
	listing, _ := cmd.Output() // it fails if only a wrapper script knows where the libraries are
	for _, match := range loadedLibrary.FindAllSubmatch(listing, -1) {
		f.addLibraryFolder(filepath.Dir(string(match[1])))
	}
}

func (f *files) addLibraryFolder(folder string) {
	inSystem := slices.ContainsFunc(systemLibraries, func(system string) bool { return isWithin(folder, system) })
	if !inSystem && !slices.Contains(f.LibraryFolders, folder) {
		f.LibraryFolders = append(f.LibraryFolders, folder)
	}
}

// libraries lists the shared libraries in the library folders.
func (f *files) libraries() (paths []string) {
	for _, folder := range f.LibraryFolders {
		entries, _ := os.ReadDir(folder)
		for _, entry := range entries {
			path := filepath.Join(folder, entry.Name())
			if strings.Contains(entry.Name()+".", ".so.") && isRegular(path) {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// readLoader returns the dynamic loader of an ELF file, or "" for a static program. ok is false for any other file.
func readLoader(path string) (loader string, ok bool) {
	program, err := elf.Open(path)
	if err != nil {
		return "", false
	}
	defer func() { _ = program.Close() }()
	for _, segment := range program.Progs {
		if segment.Type == elf.PT_INTERP {
			name, err := io.ReadAll(segment.Open())
			return string(bytes.TrimRight(name, "\x00")), err == nil
		}
	}
	return "", true
}

func readHead(path string, size int64) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()
	head, _ := io.ReadAll(io.LimitReader(file, size))
	return head
}

func isScript(path string) bool { return string(readHead(path, 2)) == "#!" }

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func isExecutable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

func isWithin(path, folder string) bool {
	return strings.HasPrefix(filepath.Clean(path)+"/", folder+"/")
}

func isDevice(path string) bool { return isWithin(path, "/dev") }
