package kopia

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// database is a database server that only this test uses, with a socket in its own directory.
type database struct {
	t    *testing.T
	dir  string
	user string // runs the server and the backup's command
	as   *syscall.Credential
	env  []string
}

// newDatabase prepares the directory of a server. Database servers refuse to run as root.
func newDatabase(t *testing.T) *database {
	t.Helper()
	dir, err := os.MkdirTemp("", "bcm-db") // other users can't access t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	d := &database{t: t, dir: dir, env: append(os.Environ(), "HOME="+dir)}
	if os.Geteuid() != 0 {
		return d
	}
	u, err := user.Lookup("nobody")
	if err != nil {
		t.Skipf("SKIPPED: a database server needs a user other than root: %v", err)
	}

	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		t.Fatal(err)
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(dir, uid, gid); err != nil {
		t.Fatal(err)
	}

	d.user = u.Username
	d.as = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return d
}

// command returns a command that runs as the user of the server.
func (d *database) command(input string, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(d.t.Context(), words[0], words[1:]...)
	cmd.Dir = d.dir
	cmd.Env = d.env
	cmd.Stdin = strings.NewReader(input)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: d.as, Pdeathsig: syscall.SIGKILL}

	return cmd
}

// run runs a program and returns its output.
func (d *database) run(input string, words ...string) string {
	d.t.Helper()
	out, err := d.command(input, words...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s: %v\n%s", words[0], err, out)
	}

	return string(out)
}

// serve starts the server and waits for the message that it is ready.
func (d *database) serve(ready string, words ...string) {
	d.t.Helper()
	server := d.command("", words...)
	server.Cancel = func() error { return server.Process.Signal(syscall.SIGQUIT) }
	log, err := server.StderrPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		d.t.Fatal(err)
	}

	d.t.Cleanup(func() { _ = server.Wait() }) // it ends with the context of the test
	said := ""
	for lines := bufio.NewScanner(log); !strings.Contains(said, ready); {
		if !lines.Scan() {
			d.t.Fatalf("%s has ended:\n%s", words[0], said)
		}
		said += lines.Text() + "\n"
	}

	go func() { _, _ = io.Copy(io.Discard, log) }() // the server must not block when it writes to its log
}

// recipe returns the script from the manual that uses a program.
func recipe(t *testing.T, program string) string {
	t.Helper()
	manual, err := os.ReadFile("../../../docs/tasks/recipes.md")
	if err != nil {
		t.Fatal(err)
	}

	found := regexp.MustCompile(`--shell '(` + program + `[^']*)'`).FindSubmatch(manual)
	if found == nil {
		t.Fatalf("docs/tasks/recipes.md has no recipe with %s", program)
	}

	return string(found[1])
}

// dump backs up the output of a script from the manual and returns the stored dump.
func (d *database) dump(script string, environment map[string]string) string {
	d.t.Helper()
	w := newRepository(d.t, Options{})
	runner := backup.Runner{User: d.user}
	for name, value := range environment {
		runner.Secrets = append(runner.Secrets, fsm.OpenSecret{Name: name, Value: value})
	}

	snap, err := w.engine.Backup(
		d.t.Context(),
		w.repo,
		fsm.Source{Command: []string{script}, Shell: true, Name: "dump"},
		backup.BackupOptions{Commands: runner},
		nil,
	)
	if err != nil {
		d.t.Fatal(err)
	}

	r, err := w.engine.Open(d.t.Context(), w.repo, snap.ID, "/dump")
	if err != nil {
		d.t.Fatal(err)
	}
	defer r.Close()

	data, err := io.ReadAll(r)
	if err != nil {
		d.t.Fatal(err)
	}

	return string(data)
}

// programs skips the test unless all programs are installed.
func programs(t *testing.T, hint string, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: %s was not found; install %s", name, hint)
		}
	}
}

const (
	tables = "CREATE TABLE goods (name varchar(40) PRIMARY KEY, price numeric(9,2)); " +
		"INSERT INTO goods VALUES ('Käse', 3.10), ('tea', 0.99);"
	query = "SELECT name, price FROM goods ORDER BY price"
)

func TestPostgreSQL(t *testing.T) {
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin"); len(found) > 0 {
		t.Setenv("PATH", found[len(found)-1]+":"+os.Getenv("PATH"))
	}

	programs(t, "postgresql", "initdb", "postgres", "psql", "pg_dump")
	d := newDatabase(t)
	data := filepath.Join(d.dir, "data")

	if err := os.WriteFile(filepath.Join(d.dir, "password"), []byte("open sesame\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	d.run("", "initdb", "--pgdata", data, "--username=postgres", "--auth=scram-sha-256",
		"--pwfile=password", "--encoding=UTF8", "--locale=C", "--no-sync")
	d.serve("ready to accept connections", "postgres", "-D", data, "-k", d.dir, "-c",
		"listen_addresses=", "-c", "fsync=off")

	environment := map[string]string{"PGHOST": d.dir, "PGUSER": "postgres", "PGPASSWORD": "open sesame"}
	for name, value := range environment {
		d.env = append(d.env, name+"="+value)
	}

	d.run("CREATE DATABASE shop;\n\\connect shop\n"+tables, "psql", "-v", "ON_ERROR_STOP=1", "postgres")
	dump := d.dump(recipe(t, "pg_dump --create"), environment)
	d.run("DROP DATABASE shop;", "psql", "-v", "ON_ERROR_STOP=1", "postgres")
	d.run(dump, "psql", "-v", "ON_ERROR_STOP=1", "postgres")

	if got := d.run("", "psql", "-At", "-c", query, "shop"); got != "tea|0.99\nKäse|3.10\n" {
		t.Errorf("restored %q", got)
	}
}

func TestMariaDB(t *testing.T) {
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	programs(t, "mariadb-server", "mariadb-install-db", "mariadbd", "mariadb", "mariadb-dump")
	d := newDatabase(t)
	data := filepath.Join(d.dir, "data")
	socket := filepath.Join(d.dir, "socket")
	d.run("", "mariadb-install-db", "--no-defaults", "--datadir="+data,
		"--auth-root-authentication-method=normal", "--skip-test-db")
	d.serve("ready for connections", "mariadbd", "--no-defaults", "--datadir="+data,
		"--socket="+socket, "--skip-networking", "--pid-file="+filepath.Join(d.dir, "pid"))
	client := []string{"mariadb", "--no-defaults", "--socket=" + socket, "--user=root"}

	d.run(
		fmt.Sprintf(
			"CREATE DATABASE shop CHARACTER SET utf8mb4; USE shop; SET NAMES utf8mb4; %s\n"+
				"%s IDENTIFIED BY 'open sesame';",
			tables, grant(t)),
		client...,
	)

	err := os.WriteFile(filepath.Join(d.dir, ".my.cnf"), []byte("[client]\nsocket="+socket+"\n"), 0o644)
	if err != nil {
		t.Fatal(err)
	}

	dump := d.dump(recipe(t, "mariadb-dump"), map[string]string{"HOME": d.dir, "MYSQL_PWD": "open sesame"})
	d.run("DROP DATABASE shop;", client...)
	d.run(dump, client...)
	got := d.run("", append(client, "--default-character-set=utf8mb4", "-N", "-B", "-e", query, "shop")...)
	if got != "tea\t0.99\nKäse\t3.10\n" {
		t.Errorf("restored %q", got)
	}
}

// grant returns the GRANT statement from the manual for the user of the backup.
func grant(t *testing.T) string {
	t.Helper()
	manual, err := os.ReadFile("../../../docs/tasks/recipes.md")
	if err != nil {
		t.Fatal(err)
	}

	found := regexp.MustCompile(`GRANT [^;]* TO backup@localhost`).Find(manual)
	if found == nil {
		t.Fatal("docs/tasks/recipes.md has no GRANT for the user of the backup")
	}

	return string(found)
}
