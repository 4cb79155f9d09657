package kopia

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

const updateAll = "UPDATE t SET n = n + 1"

// openSQLite creates a database with 100 pages, and keeps it open.
func openSQLite(t *testing.T, file, mode string) func(sql string) {
	programs(t, "sqlite3", "sqlite3")
	noError(t, os.MkdirAll(filepath.Dir(file), 0o755))

	run := startSession(t, exec.CommandContext(t.Context(), "sqlite3", "-bail", file))
	run("PRAGMA journal_mode = " + mode + "; PRAGMA synchronous = off; PRAGMA cache_size = 5; " +
		"CREATE TABLE t AS SELECT 2 AS n, zeroblob(3000) FROM generate_series(1, 100)")

	return run
}

func TestBusySQLiteIsTorn(t *testing.T) {
	for _, mode := range []string{"delete", "persist", "wal"} {
		t.Run(mode, func(t *testing.T) {
			e := newTornEnv(t, gridOfFiles(t, 4, 3))
			run := openSQLite(t, e.dir+"/d1/any name", mode)
			wantEqual(t, "warnings while it is idle", e.run().WarningCount, 0)

			e.meanwhile(func(int) { run(updateAll + "; PRAGMA wal_checkpoint") })
			e.wantLacks("busy", e.run(), "torn_sqlite:d1/any name")
			e.wantLacks("divided", e.divided(), "torn_sqlite:d1/any name")

			e.source.Exclude = []string{"any name"}
			e.wantLacks("excluded", e.run(), "")

			e.rest()
			e.source.Exclude = nil
			snap := e.run()
			e.wantLacks("idle again", snap, "")
			wantWholeSQLite(t, e.restore(snap.ID)+"/d1/any name")
		})
	}
}

func wantWholeSQLite(t *testing.T, file string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sqlite3", file, "PRAGMA integrity_check",
		"SELECT count(*), count(DISTINCT n) FROM t").CombinedOutput()
	if string(out) != "ok\n100|1\n" {
		t.Errorf("a copy without an omission is damaged: %v: %s", err, out)
	}
}

// A single commit lets each file be read unchanged. Whenever it happens, the copy is whole or has an omission.
func TestOneCommitDuringABackup(t *testing.T) {
	const first, second = updateAll + " WHERE rowid <= 50; ", updateAll + " WHERE rowid > 50; "

	for mode, c := range map[string]struct{ before, during, after string }{
		"delete": {"BEGIN; " + first, second + "COMMIT; BEGIN; " + second, "ROLLBACK"},
		"wal": {
			"PRAGMA wal_checkpoint(truncate); " + updateAll + "; PRAGMA wal_checkpoint(truncate); " + first + second,
			updateAll + "; " + first + "PRAGMA wal_checkpoint(truncate); " + second, "SELECT 1",
		},
	} {
		t.Run(mode, func(t *testing.T) {
			e := newTornEnv(t, t.TempDir())
			run := openSQLite(t, e.dir+"/db", mode)

			torn, whole := 0, 0
			for when, reached := 1, true; reached; when++ {
				reached = false
				run(c.before)
				e.meanwhile(func(step int) {
					if step == when {
						reached = true
						run(c.during)
					}
				})

				snap := e.run()
				e.rest()
				run(c.after)
				if len(snap.Omissions) > 0 {
					torn++
				} else {
					whole++
					wantWholeSQLite(t, e.restore(snap.ID)+"/db")
				}
			}

			if torn == 0 || whole == 0 {
				t.Errorf("got %d torn and %d whole copies, want both", torn, whole)
			}
		})
	}
}

func TestResumedBackupReadsATornDatabaseAgain(t *testing.T) {
	e := newTornEnv(t, t.TempDir())
	run := openSQLite(t, e.dir+"/a/db", "delete")
	writeRandomFiles(t, e.dir+"/b", 30, 10)
	e.source.Paths = e.paths("a b")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	e.meanwhile(func(step int) {
		if run(updateAll); step == 40 {
			cancel()
			<-e.stops["n1"]
		}
	})

	snap, err := e.engine.Backup(ctx, e.repo, e.source, e.options, nil)
	want(t, "the first attempt", err, backup.ErrCanceled)
	wantEqual(t, "its warnings", fmt.Sprint(snap.Warnings), "[a/db: it changed while it was read]")

	e.rest()
	snap = e.run()
	e.wantLacks("resumed", snap, "")
	wantWholeSQLite(t, e.restore(snap.ID)+"/a/db")
}

func TestDatabaseWithoutItsLog(t *testing.T) {
	e := newTornEnv(t, t.TempDir())
	openSQLite(t, e.dir+"/app", "wal")
	openSQLite(t, e.dir+"/idle", "persist")
	shellIn(t, e.dir, "touch -d 2024-01-01 app app-wal; ln -s app link; echo x | tee berlin berlin-wal")

	for _, c := range []struct{ paths, exclude, want string }{
		{"app", "none", "torn_sqlite:app"},
		{"link", "none", "torn_sqlite:link"},
		{"app app-wal idle berlin", "none", ""},
		{".", "*-*", "torn_sqlite:app"},
		{".", "app*", ""},
	} {
		e.source = fsm.Source{Paths: e.paths(c.paths), Exclude: []string{c.exclude}}
		e.wantLacks(fmt.Sprint(c), e.run(), c.want)
		e.wantLacks(fmt.Sprint(c, " unchanged"), e.run(), c.want)
	}
}

func TestOrdinaryMachineHasNoOmissions(t *testing.T) {
	e := newTornEnv(t, t.TempDir())
	var databases []func(string)
	for _, file := range e.paths(`home/ada/.mozilla/firefox/p/places.sqlite home/ada/.config/Chat/Default/Cookies
		home/ada/.cache/tracker3/meta.db var/lib/PackageKit/transactions.db var/lib/shop/orders`) {
		run := openSQLite(t, file, "delete")
		run("DELETE FROM t WHERE rowid > 1; VACUUM")
		databases = append(databases, run)
	}

	const logs = "var/log/syslog var/log/journal/system.journal var/lib/dpkg/status home/ada/nohup.out"
	shellIn(t, e.dir, "touch 'home/ada/.config/Chat/Local State'; mkdir -p var/log/journal var/lib/dpkg; "+
		"truncate -s 4096 "+logs+"; truncate -s 32M var/log/journal/*")

	e.meanwhile(func(step int) {
		for _, run := range databases {
			run(updateAll)
		}
		for _, log := range e.paths(logs) {
			overwrite(t, log, byte(step))
		}
	})

	snap := e.run()
	e.wantLacks("only the shop matters", snap, "torn_sqlite:var/lib/shop/orders")
	wantEqual(t, "warnings for the shop and for nine changing files", snap.WarningCount, 10)
}
