package e2e

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// backUpUntilTorn runs a task beside a writing program until a backup has a warning.
func (k *kitchen) backUpUntilTorn(task string) (b shownRun) {
	k.t.Helper()
	k.eventually("a backup is torn", func() error {
		b = k.waitFor(k.backup(task), "succeeded", "warning")
		if shown := k.mustRun("backup", "log", b.ID); !strings.Contains(shown, "the copy may be damaged") {
			return fmt.Errorf("got %s", shown)
		}
		return nil
	})

	return b
}

// cureOf returns the command of the alert about the torn or partial data of a task.
func (k *kitchen) cureOf(task string) (command string) {
	k.t.Helper()
	k.eventually("the alert data_incomplete appears", func() error {
		var alerts struct {
			Items []struct{ Kind, Harm, Command string }
		}
		k.mustCall(http.MethodGet, "/v1/alerts", nil, &alerts)
		for _, a := range alerts.Items {
			if a.Kind == "data_incomplete" && strings.Contains(a.Harm, " "+task+" ") {
				command = strings.Replace(a.Command, "task remove", "task remove --yes", 1)
				return nil
			}
		}

		return fmt.Errorf("got %+v", alerts.Items)
	})

	return command
}

func (k *kitchen) awaitProtection(client, status string) {
	k.t.Helper()
	k.eventually(client+" is "+status, func() error {
		out, _ := k.run("protection", "list") // its exit code depends on the other clients
		if !regexp.MustCompile(`(?m)^` + client + ` +` + status).MatchString(out) {
			return fmt.Errorf("got %s", out)
		}
		return nil
	})
}

// cureBusyServer backs up the folder "old" while the client of a database writes to it, and follows the alert.
// flags are those that the new task needs to find the server.
func (k *kitchen) cureBusyServer(name, user, client, flags string) {
	k.must("bcm client add "+name+" && bcm task add --max-age 1h --path $PWD/old --client "+name+" "+name, "")
	stop := k.serve(user, client+` < <(yes "INSERT INTO goods VALUES ('tea'); DELETE FROM goods WHERE name = 'tea';")`,
		"true")
	k.backUpUntilTorn(name)
	k.awaitProtection(name, "at.risk")

	cure := strings.Replace(k.cureOf(name), "--file", flags+" --file", 1)
	if strings.Contains(cure, "pg_dumpall") { // the old task stays for the configuration
		k.must(cure+" --wait && bcm backup files "+name+" /", "pg_hba.conf")
	} else {
		k.must(cure, "")
	}

	stop()
	k.awaitProtection(name, "protected")
	k.must("bcm backup files "+k.newestOf(name+"-old")+" /all.sql --get -", "goods")
}

func TestTornSQLite(t *testing.T) {
	testenv.Long(t, "keeps a database busy")
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")

	for _, mode := range []string{"delete", "wal"} {
		t.Run(mode, func(t *testing.T) { testTornSQLite(emptyKitchen(t, g, "sqlite3"), mode) })
	}
}

func testTornSQLite(k *kitchen, mode string) {
	k.exports += `db="app/it's [a] \$b*" mode=` + mode + "\n"
	k.must(`mkdir app && touch app/{1..9} && sqlite3 "$db" "PRAGMA journal_mode = $mode" \
		'CREATE TABLE t AS SELECT 2 AS n, randomblob(3000) FROM generate_series(1, 5000)' && bcm client add $mode &&
		bcm task add $mode --client $mode --path $PWD/app --max-age 1h --keep-daily 7`, "")
	write := func() (stop func()) {
		return k.serve("root", `sqlite3 -cmd '.timeout 60000' -cmd 'PRAGMA wal_autocheckpoint = 1' "$db" `+
			`< <(yes 'UPDATE t SET n = n + 1 WHERE rowid IN (1, 5000); `+
			`SELECT sum(value) FROM generate_series(1, 1e5);')`, "true")
	}

	stop := write()
	torn := k.backUpUntilTorn(mode)
	k.awaitProtection(mode, "at.risk")
	cure := k.cureOf(mode)

	k.must("bcm backup accept "+torn.ID, "")
	stop()
	k.waitFor(k.backup(mode), "succeeded")
	write()
	k.must("bcm backup show "+k.backUpUntilTorn(mode).ID, "(accepted)")
	k.awaitNoAlerts("data_incomplete")

	k.must(cure+" --wait", "succeeded")
	k.awaitProtection(mode, "protected")
	k.must("bcm backup files "+k.newestOf(mode+"-it-s-a-b")+` /copy.db --get copy.db &&
		sqlite3 copy.db 'PRAGMA integrity_check' 'SELECT count(DISTINCT n) FROM t WHERE rowid IN (1, 5000)'`, "ok\n1")
}

func TestTornImage(t *testing.T) {
	testenv.Long(t, "keeps a disk image busy")
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")
	k := emptyKitchen(t, g, "qemu-img", "qemu-io", "fuser")

	k.must(`mkdir vm && qemu-img create -f qcow2 -o preallocation=full "vm/it's a" 256M && bcm client add host &&
		bcm task add vm --client host --path $PWD/vm/* --max-age 1h`, "")
	k.serve("root", `qemu-io -tunsafe vm/* >/dev/null < <(yes 'write -q 512k 4k')`, "true")
	k.backUpUntilTorn("vm")
	k.awaitProtection("host", "at.risk")

	k.must(k.cureOf("vm"), "succeeded")
	k.awaitProtection("host", "protected")
	k.must(`! ps -o state= -p $(fuser vm/* 2>/dev/null) | grep T`, "")
}
