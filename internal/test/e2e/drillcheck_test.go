package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
)

// newCheckingGrid returns a grid in which only the node "checker" runs checks, and a function that starts that.
func newCheckingGrid(t *testing.T, dataDir string) (g *testGrid, start func() (stop func(syscall.Signal))) {
	needPrograms(t, "bwrap")
	g = newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")
	args := []string{
		"--config", g.tempFile("backup: {drill_checks: true, scratch_dir: " + dataDir + "/drills}"),
		"--name", "checker", "--data-dir", dataDir,
		"--roles", "backup-manager", "--listen-metrics", g.host + ":0",
		"--join", g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
	}

	return g, func() func(syscall.Signal) {
		defer g.statusOf("checker", "online")
		return g.agent(args...)
	}
}

// drillWith runs a drill of a task's newest backup. It passes unless the reason for a failure is given.
func (g *testGrid) drillWith(task, script string, failure ...string) {
	g.t.Helper()
	g.mustRun("task", "update", task, "--drill-node", "checker", "--drill-check", script)
	g.wantOutput(failure == nil, "backup drill "+task, failure...)
}

func TestChecksHarmNothing(t *testing.T) {
	t.Parallel()
	disk := smallDisk(t, "1g")
	g, start := newCheckingGrid(t, disk)
	stop, k := start(), emptyKitchen(t, g, "pgrep", "sqlite3")
	k.must(`echo original > archive && chmod 666 archive && ln -s $PWD/archive link && bcm client add web &&
		touch shadow && chmod 0 shadow &&
		PASSWORD=hidden bcm task add web --client web --path $PWD --max-age 1h --secret PASSWORD &&
		bcm backup run web --wait`, "")

	g.drillWith("web", "grep orig archive shadow\r\ntest $(id -u) != 0 -a -z \"$PASSWORD\" -a ! -e /etc/shadow\r\n"+
		"test $(grep -c : /proc/net/dev) = $(grep -cE ' (lo|sit0|tunl0|ip6tnl0):' /proc/net/dev)\n"+
		"for f in link "+k.dir+"/archive /usr/new /new /dev/new; do if echo copy > $f; then exit 1; fi; done\n"+
		"mkdir -p /tmp/a/b && chmod 0 /tmp/a; setsid sleep 98765 &")
	k.must("cat archive; bcm drill show $(bcm drill list -q)", "Whole restore took")
	k.must("cat archive", "original")
	g.awaitExit(0, "protected", "protection", "list")

	g.drillWith("web", "yes > /tmp/flood", "could not run", "has room for only")
	g.drillWith("web", "no-such-program", "could not run", "command not found")
	g.wantOutput(false, "backup drill web --node backup-1", "could not run", "backup.drill_checks")
	g.awaitAlertText("drill_check_not_run", "are not tested")

	g.mustRun("task", "update", "web", "--drill-timeout", "1s")
	g.drillWith("web", "sleep 98765", "the check failed", "longer than 1s")
	g.mustRun("task", "update", "web", "--drill-timeout", "")
	g.drillWith("web", "exit 125", "could not run")
	g.awaitExit(3, "restore drill of web failed", "protection", "list")
	g.drillWith("web", "")
	g.awaitExit(3, "restore drill of web failed", "protection", "list")
	g.drillWith("web", "check-sqlite missing.db && true\ntrue", "the check failed", "missing.db")
	k.must("bcm report --month $(date -u +%Y-%m) --json | tr -d ' '", `"checks_not_run":4`)

	awaitScript := func(script string) {
		g.eventually(script, func() error { return k.shell(script).Run() })
	}
	awaitScript("! pgrep -fx 'sleep 98765'")
	id := k.must("bcm task update web --drill-check 'sleep 98765' >/dev/null; bcm backup drill web -q --wait=false", "")
	awaitScript("pgrep -fx 'sleep 98765'")
	stop(syscall.SIGKILL)
	awaitScript("! pgrep -fx 'sleep 98765'")

	g.mustRun("job", "cancel", id)
	k.must("cd "+disk+"/drills && touch photo && ls", "bcm-drill-")
	start()
	awaitScript(`test "$(ls ` + disk + `/drills)" = photo`)
}

func TestTheCheckOfTheNewestBackupDecides(t *testing.T) {
	t.Parallel()
	g, start := newCheckingGrid(t, t.TempDir())
	start()

	k := emptyKitchen(t, g)
	k.must(`bcm client add db && bcm task add db --client db --path $PWD --max-age 1h \
		--drill-node checker --drill-check 'grep good dump'`, "")
	k.must("bcm operator state-copies copy", "") // otherwise the new keys are at risk for some seconds
	k.must("! bcm task update db --drill-check '# later'", "has no command")
	backUp := func(dump string) string {
		return k.must("echo "+dump+" > dump && bcm backup run db --wait -q", "")
	}

	oldBad, good := backUp("bad"), backUp("good")
	k.must("bcm backup drill "+good+" && ! bcm backup drill "+oldBad+" && bcm protection list", "protected")
	k.must("bcm backup list", "drill failed: the check failed")

	bad := backUp("bad")
	backUp("still bad")
	k.must("! bcm backup drill "+bad+" && bcm backup remove --yes "+bad+" && bcm backup drill "+good, "")
	k.must("! bcm protection list", "restore drill of db failed")
	k.must("bcm task retention db --keep-last 1", "the newest that has passed a check")

	good = backUp("good")
	k.must("bcm backup drill "+good+" && bcm protection list", "protected")
	k.must("bcm backup remove --yes "+good+" && ! bcm protection list", "restore drill of db failed")

	bad = backUp("bad")
	backUp("bad")
	g.drillWith("db", "true")
	k.must("bcm protection list && bcm task update db --drill-check 'grep good dump'", "protected")
	k.must("! bcm backup drill "+bad+" && ! bcm protection list", "restore drill of db failed")

	g.drillWith("db", "tail dump")
	k.must("bcm task update db --drill-check 'grep good dump' && ! bcm protection list", "restore drill of db failed")

	g.drillWith("db", "exit 125", "could not run")
	k.must("bcm task update db --drill-check true && bcm backup drill "+oldBad+" && ! bcm alert list", "not tested")
	k.must("bcm task update db --drill-check '' && ! bcm task retention db --keep-last 1 | grep 'passed a check'", "")

	k.must("bcm node impact checker | grep 'Drills would wait'", "db")
	k.must("bcm node drain checker", "wait for this node: db")
}

func TestChecksOfDatabases(t *testing.T) {
	testenv.Long(t, "starts several database servers")
	t.Parallel()
	g, start := newCheckingGrid(t, t.TempDir())
	start()

	t.Run("PostgreSQL", func(t *testing.T) {
		k := emptyKitchen(t, g, "pg_dump")
		k.exports += "export PGUSER=postgres PGHOST=" + k.dir + "\n"
		k.must("runuser -u postgres -- initdb --no-sync --auth=trust -D server", "")
		k.serve("postgres", "postgres -D server -k "+k.dir+" -c listen_addresses= -c fsync=off", "pg_isready")
		k.must(`mkdir out && createuser app && createdb -O app shop &&
			psql -U app shop -c "CREATE TABLE orders AS SELECT 'GRANT x;' AS a FROM generate_series(1, 2000)" &&
			psql shop -c "CREATE POLICY p ON orders TO app USING (true)" && pg_dump -Fc shop > out/custom &&
			pg_dump --create shop > out/good && pg_dump --clean shop > out/plain && pg_dumpall > out/all &&
			pg_basebackup -c fast -D - -Ft -X fetch > out/base.tar`, "")
		k.must("sed '/cluster dump complete/,$d' out/all > out/all-cut", "")
		task := k.checkDumps("check-postgresql FILE shop", "plain", "all", "custom", "base.tar")
		k.drillWith(task, "check-postgresql all-cut shop", "the check failed", "cut off")
		k.drillWith(task, "check-postgresql good 'SELECT false'", "could not run", "name the database")
	})

	t.Run("MariaDB", func(t *testing.T) {
		k := emptyKitchen(t, g, "mariadb-install-db")
		server, socket := " --no-defaults --datadir="+k.dir+"/server", " --socket="+k.dir+"/socket"
		k.must("mariadb-install-db"+server+" --user=nobody --skip-test-db", "")
		k.serve("nobody", "mariadbd"+server+socket+" --skip-networking", "mariadb"+socket+" -e 'SELECT 1'")
		k.must("mkdir out && mariadb"+socket+
			" -e 'CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT * FROM shop.seq_1_to_2000' &&"+
			"mariadb-dump"+socket+" --skip-extended-insert --databases shop > out/good &&"+
			"mariadb-dump"+socket+" shop > out/plain", "")
		k.checkDumps("check-mariadb FILE shop", "plain")
	})

	t.Run("SQLite", func(t *testing.T) {
		k := emptyKitchen(t, g, "sqlite3")
		k.must("mkdir out && sqlite3 out/good 'CREATE TABLE orders AS SELECT * FROM generate_series(1, 2000)'", "")
		k.must("printf x > out/tiny", "")
		k.drillWith(k.checkDumps("check-sqlite FILE"), "check-sqlite tiny", "the check failed", "no SQLite database")
	})
}

// checkDumps expects the file "good" and others to pass, and the first 60 % of it to fail.
func (k *kitchen) checkDumps(command string, others ...string) (task string) {
	good, err := os.ReadFile(k.dir + "/out/good")
	check(k.t, err)
	check(k.t, os.WriteFile(k.dir+"/out/cut", good[:len(good)*6/10], 0o600))

	task = k.newTask(k.dir + "/out")
	k.waitFor(k.backup(task), "succeeded")
	of := func(file string) string { return strings.Replace(command, "FILE", file, 1) }

	for _, file := range append(others, "good") {
		k.drillWith(task, of(file)+" 'SELECT count(*) = 2000 FROM orders'")
	}
	k.drillWith(task, of("cut"), "the check failed")
	k.drillWith(task, of("good")+" 'SELECT count(*) > 2000 FROM orders'", "the check failed", "not true")

	return task
}

func TestBadScratchDiskIsTheNodesFault(t *testing.T) {
	t.Parallel()
	dataDir, disk := t.TempDir(), smallDisk(t, "1m")
	g, start := newCheckingGrid(t, dataDir)
	k := emptyKitchen(t, g)
	k.must("ln -s "+disk+" "+dataDir+`/drills && head -c 2M /dev/urandom >large && bcm client add web &&
		bcm task add web --client web --path $PWD --max-age 1h && bcm backup run web --wait`, "")
	start()

	for _, option := range []string{"rw", "ro"} {
		k.must("mount -o remount,"+option+" "+disk, "")
		for _, script := range []string{"true", ""} {
			g.drillWith("web", script, "on checker", "could not run", dataDir+"/drills", "backup.scratch_dir")
			g.awaitAlertText("drill_check_not_run", "are not tested")
			g.awaitExit(0, "protected", "protection", "list")
		}
	}

	k.must(`test -z "$(bcm backup list -q --condition drill_failed)" && mount -o remount,rw,size=9m `+disk, "")
	g.drillWith("web", "")
	g.awaitNoAlerts("drill_check_not_run")
}
