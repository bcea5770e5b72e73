// Package testpostgres runs a real PostgreSQL for a test: its own server in a temporary
// folder, reached over a Unix socket, gone when the test ends.
//
// A machine without PostgreSQL skips the test with a line, and fails it under
// MOQMESH_STRICT=1.
package testpostgres

import (
	"cmp"
	"database/sql"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// Server is a running PostgreSQL.
type Server struct {
	t       testing.TB
	bin     string
	dir     string // holds data, socket and log
	account *syscall.SysProcAttr
	count   int
	host    Host // nil = where the test runs
	port    int  // the TCP port on loopback; 0 = none
}

// Host is another machine than the test's, such as a testnet.Host.
type Host interface {
	Place(*exec.Cmd) // makes a program run there
}

// Start makes a server and starts it. It ends with the test.
func Start(t testing.TB) *Server { t.Helper(); return StartOn(t, nil) }

// StartOn is Start on another host, where the server also listens at port 5432 of every address. See [At].
func StartOn(t testing.TB, host Host) *Server {
	t.Helper()
	s := newServer(t)
	s.host = host
	return s.start()
}

// StartOnLoopback is Start for clients that connect over TCP.
func StartOnLoopback(t testing.TB) *Server {
	t.Helper()
	s := newServer(t)
	free := listenOnLoopback(t)
	s.port = free.Addr().(*net.TCPAddr).Port
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	return s.start()
}

func listenOnLoopback(t testing.TB) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// newServer makes the folder of a server, which has no data yet.
func newServer(t testing.TB) *Server {
	t.Helper()
	s := &Server{t: t, bin: programs(t)}
	dir, err := os.MkdirTemp("", "pg")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s.dir = dir
	s.drop()
	return s
}

func (s *Server) start() *Server {
	s.t.Helper()
	s.run("initdb", "--pgdata", s.data(), "--username", "test", "--auth", "trust", "--encoding", "UTF8", "--locale", "C", "--no-sync")
	if s.host != nil {
		s.admitAll()
	}
	s.Run()
	s.t.Cleanup(s.Kill)
	return s
}

// admitAll lets in everybody who reaches the server over TCP.
func (s *Server) admitAll() {
	s.t.Helper()
	f, err := os.OpenFile(filepath.Join(s.data(), "pg_hba.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteString("host all all 0.0.0.0/0 trust\n")
		f.Close()
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// At is the URL of a database of StartOn for programs that reach the server at an IP address.
func At(addr, database string) string {
	u, err := url.Parse(database)
	if err != nil {
		panic(err)
	}
	u.Host, u.RawQuery = addr, "sslmode=disable"
	return u.String()
}

// Need skips or fails the test as [Start] would on a machine without PostgreSQL.
func Need(t testing.TB) { t.Helper(); programs(t) }

// programs is the folder of the newest PostgreSQL here.
func programs(t testing.TB) string {
	t.Helper()
	testtool.Slow(t)
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	slices.SortFunc(found, func(a, b string) int { return len(a) - len(b) })
	if len(found) == 0 {
		if path, err := exec.LookPath("initdb"); err == nil {
			return filepath.Dir(path)
		}
		testtool.Missing(t, "PostgreSQL", "apt-get install postgresql")
	}
	return filepath.Dir(found[len(found)-1])
}

// drop prepares to run as another user where we are root: PostgreSQL refuses that.
func (s *Server) drop() {
	s.t.Helper()
	if os.Getuid() != 0 {
		return
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		s.t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	if err := os.Chown(s.dir, uid, gid); err != nil {
		s.t.Fatal(err)
	}
	s.account = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

func (s *Server) run(program string, args ...string) {
	s.t.Helper()
	if out, err := s.command(program, args...).CombinedOutput(); err != nil {
		log, _ := os.ReadFile(filepath.Join(s.dir, "log"))
		s.t.Fatalf("%s: %v\n%s%s", program, err, out, log)
	}
}

// command is a program of PostgreSQL, run as the user and on the host of the server.
func (s *Server) command(program string, args ...string) *exec.Cmd {
	program = filepath.Join(s.bin, program)
	if s.host == nil || s.account == nil {
		c := exec.Command(program, args...)
		c.Dir, c.SysProcAttr = s.dir, s.account
		return c
	}
	as := s.account.Credential // which root alone can take there
	c := exec.Command("setpriv", append([]string{fmt.Sprint("--reuid=", as.Uid), fmt.Sprint("--regid=", as.Gid), "--clear-groups", program}, args...)...)
	c.Dir = s.dir
	s.host.Place(c)
	return c
}

// Run starts the server, again after Kill, and returns when it answers.
func (s *Server) Run() {
	s.t.Helper()
	listen := ""
	if s.host != nil {
		listen = "*"
	} else if s.port != 0 {
		listen = "127.0.0.1"
	}
	s.run("pg_ctl", "start", "--wait", "--timeout", "120", "--silent", "--pgdata", s.data(), "--log", filepath.Join(s.dir, "log"),
		"--options", fmt.Sprintf("-c listen_addresses='%s' -p %d -k %s -c fsync=off -c max_connections=100", listen, cmp.Or(s.port, 5432), s.dir))
}

// PID returns the id of the process that all others of the server descend from.
func (s *Server) PID() (pid int) {
	s.t.Helper()
	file, err := os.ReadFile(filepath.Join(s.data(), "postmaster.pid"))
	if err == nil {
		_, err = fmt.Sscan(string(file), &pid)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return pid
}

// Kill ends the server at once, as a crash does. It may be down already.
func (s *Server) Kill() {
	s.command("pg_ctl", "stop", "--wait", "--mode", "immediate", "--silent", "--pgdata", s.data()).Run()
}

// Database makes an empty database and returns its URL. The password in it is not
// asked for.
func (s *Server) Database() string {
	s.t.Helper()
	return s.create("")
}

// Encoded is Database with another encoding than UTF8.
func (s *Server) Encoded(encoding string) string {
	s.t.Helper()
	return s.create(" TEMPLATE template0 ENCODING " + encoding)
}

// Copy is Database with all that is in another one, which nobody may be connected to.
func (s *Server) Copy(of string) string {
	s.t.Helper()
	u, err := url.Parse(of)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.create(" TEMPLATE " + strings.TrimPrefix(u.Path, "/"))
}

func (s *Server) create(more string) string {
	s.t.Helper()
	s.count++
	name := fmt.Sprintf("db%d", s.count)
	db, err := sql.Open("pgx", s.url("postgres"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec("CREATE DATABASE " + name + more); err != nil {
		s.t.Fatal(err)
	}
	return s.url(name)
}

// Load runs what pg_dump has written, in a database that Database made.
func (s *Server) Load(database, file string) {
	s.t.Helper()
	c := exec.Command(filepath.Join(s.bin, "psql"), "--quiet", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--file", file, database)
	if out, err := c.CombinedOutput(); err != nil {
		s.t.Fatalf("load %s: %v\n%s", file, err, out)
	}
}

func (s *Server) url(database string) string {
	local := (&url.URL{
		Scheme: "postgres", User: url.UserPassword("test", "pg-password"), Path: "/" + database,
		RawQuery: url.Values{"host": {s.dir}}.Encode(),
	}).String()
	if s.port != 0 {
		return At(fmt.Sprint("127.0.0.1:", s.port), local)
	}
	return local
}

// Pool starts PgBouncer in front of the server, in a mode such as "session", and returns the
// URL of a database through it. t may be a subtest, which alone is skipped without PgBouncer.
func (s *Server) Pool(t testing.TB, mode, database string) string {
	t.Helper()
	program := testtool.Find(t, "pgbouncer", "apt-get install pgbouncer")
	dir := filepath.Join(s.dir, mode)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if s.account != nil {
		if err := os.Chown(dir, int(s.account.Credential.Uid), int(s.account.Credential.Gid)); err != nil {
			t.Fatal(err)
		}
	}
	settings := filepath.Join(dir, "ini")
	if err := os.WriteFile(settings, fmt.Appendf(nil, `[databases]
* = host=%s user=test
[pgbouncer]
pool_mode = %s
auth_type = any
listen_addr =
listen_port = 5432
unix_socket_dir = %s
logfile = %s/log
`, s.dir, mode, dir, dir), 0o644); err != nil {
		t.Fatal(err)
	}
	c := exec.Command(program, "-q", settings)
	c.Dir, c.SysProcAttr = dir, s.account
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = c.Process.Kill(), c.Wait() }) // Wait reports the kill
	u, err := url.Parse(database)
	if err != nil {
		t.Fatal(err)
	}
	u.RawQuery = url.Values{"host": {dir}}.Encode()
	db, err := sql.Open("pgx", u.String())
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for deadline := time.Now().Add(30 * time.Second); db.Ping() != nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			t.Fatalf("pgbouncer does not answer: %v\n%s", db.Ping(), log)
		}
	}
	return u.String()
}
