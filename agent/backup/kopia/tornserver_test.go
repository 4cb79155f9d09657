package kopia

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// sometimes lets a session write now and then during backups.
func (e tornEnv) sometimes(run func(string)) {
	e.meanwhile(func(step int) {
		if step%10 == 0 {
			run("INSERT INTO t VALUES (1)")
		}
	})
}

// wantSettled checks a backup of an idle server, which may still finish earlier work in the background.
func (e tornEnv) wantSettled(what, want string) {
	e.t.Helper()
	snap := e.run()
	for range 3 {
		if len(snap.Omissions) > 0 {
			snap = e.run()
		}
	}

	e.wantLacks(what, snap, want)
}

func TestFilesOfPostgreSQL(t *testing.T) {
	testenv.Long(t, "backs up the folder of a server many times")
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin"); len(found) > 0 {
		t.Setenv("PATH", found[len(found)-1]+":"+os.Getenv("PATH"))
	}

	programs(t, "postgresql", "initdb", "postgres", "psql")
	d := newDatabase(t)
	d.run("", "initdb", "-D", "data", "--waldir", d.dir+"/wal", "--wal-segsize=1", "--no-sync")
	d.run("", "mkdir", "space")

	e := newTornEnv(t, d.dir)
	e.source.Paths = e.paths("data")
	e.wantLacks("stopped, without its log", e.run(), "outside:wal")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("wal")}, "")

	d.serve("ready to accept", "postgres", "-D", "data", "-k", d.dir, "-c", "listen_addresses=", "-c", "fsync=off")
	run := startSession(t, d.command("", "psql", "-Atq", "-v", "ON_ERROR_STOP=1", "-h", d.dir, "postgres"))
	run("CREATE TABLESPACE s LOCATION '" + d.dir + "/space'; CREATE TABLE t (n int) TABLESPACE s; CHECKPOINT")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("wal")}, "torn_postgresql:data outside:space")

	e.source.Paths = e.paths("wal space data")
	e.wantSettled("idle", "")

	e.sometimes(run)
	e.wantLacks("busy", e.run(), "torn_postgresql:data")
	e.wantLacks("divided", e.divided(), "torn_postgresql:data")

	copied := mountedTree(t, "cp -a "+d.dir+"/data "+d.dir+"/wal "+d.dir+"/space .")
	e.source = fsm.Source{Paths: []string{copied}, As: e.paths(".")}
	e.wantLacks("a writable copy", e.run(), "torn_postgresql:data")

	noError(t, unix.Mount("", copied, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	e.wantLacks("a read-only copy", e.run(), "")

	e.rest()
	e.source = fsm.Source{Paths: append(e.paths("wal space"), copied+"/data"), As: e.paths("wal space data")}
	e.wantLacks("a snapshot with the live log", e.run(), "torn_postgresql:data")
}

func TestFilesOfMariaDB(t *testing.T) {
	testenv.Long(t, "backs up the folder of a server many times")
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin")
	programs(t, "mariadb-server", "mariadb-install-db", "mariadbd", "mariadb")

	d := newDatabase(t)
	data := "--datadir=" + d.dir + "/data"
	socket := "--socket=" + d.dir + "/socket"
	log := "--innodb-log-file-size=4M"
	d.run("", "mariadb-install-db", "--no-defaults", data, log, "--auth-root-authentication-method=normal")

	e := newTornEnv(t, d.dir)
	e.source.Paths = e.paths("data")
	e.wantLacks("stopped", e.run(), "")

	d.serve("ready for connections", "mariadbd", "--no-defaults", data, socket, log, "--skip-networking")
	run := startSession(t, d.command("", "mariadb", "--no-defaults", socket, "-nN", "--user=root", "test"))
	run("CREATE TABLE t (n int)")
	e.wantSettled("idle", "")

	e.sometimes(run)
	e.options.Full = true
	e.wantLacks("busy", e.run(), "torn_mariadb:data")

	e.rest()
	run("CREATE TABLE far (n int) DATA DIRECTORY = '" + d.dir + "/far'")
	e.wantLacks("a table elsewhere", e.run(), "torn_mariadb:data outside:far/test/far.ibd")
}
