package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// The manual's recipes for databases run as they are written, and restore on a new server.
func TestRecipes(t *testing.T) {
	testenv.Long(t, "starts four database servers")
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: the recipes change the user, which needs root")
	}

	g := newTestGrid(t, "--demo=false", "--storages", "1", "--backup-managers", "1")
	g.wantOutput(true, "client add db-1")

	t.Run("PostgreSQL", func(t *testing.T) { testPostgreSQLRecipe(newKitchen(t, g, "PostgreSQL", "pg_dump")) })
	t.Run("MariaDB", func(t *testing.T) { testMariaDBRecipe(newKitchen(t, g, "MariaDB", "mariadb-install-db")) })
	t.Run("SQLite", func(t *testing.T) { testSQLiteRecipe(newKitchen(t, g, "SQLite", "sqlite3")) })
}

// kitchen runs the two scripts of a recipe.
type kitchen struct {
	*testGrid
	dir             string // all users can use it
	backUp, restore string
	exports         string // precedes each script
}

// scriptsOf returns the scripts on a page of tasks, from a heading on.
func scriptsOf(t *testing.T, page, heading string) (scripts []string) {
	manual, err := os.ReadFile("../../../docs/tasks/" + page)
	check(t, err)

	_, section, _ := strings.Cut(string(manual), "\n## "+heading+"\n")
	for _, match := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		scripts = append(scripts, match[1])
	}
	if scripts == nil {
		t.Fatalf("%s has no script for %s", page, heading)
	}

	return scripts
}

func needPrograms(t *testing.T, programs ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: it needs root")
	}

	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("SKIPPED: %s was not found", program)
		}
	}
}

func newKitchen(t *testing.T, g *testGrid, recipe, program string) *kitchen {
	k, scripts := emptyKitchen(t, g, program), scriptsOf(t, "recipes.md", recipe)
	k.backUp = strings.ReplaceAll(scripts[0], "/srv/app", k.dir+"/app")
	k.restore = strings.ReplaceAll(scripts[1], "/srv/app", k.dir+"/app")
	return k
}

func emptyKitchen(t *testing.T, g *testGrid, programs ...string) *kitchen {
	needPrograms(t, programs...)
	dir, err := os.MkdirTemp("", "bcm-recipe") // other users can't access t.TempDir
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	check(t, os.Chmod(dir, 0o777))

	k := &kitchen{testGrid: g.within(t), dir: dir}
	k.exports = "PATH=" + filepath.Dir(g.bin) + ":$PATH:/usr/sbin:$(ls -d /usr/lib/postgresql/*/bin | tail -1)\n"

	return k
}

func (k *kitchen) shell(script string) *exec.Cmd {
	cmd := exec.Command("bash", "-c", k.exports+script)
	cmd.Dir, cmd.Env = k.dir, append(k.env(), k.variables...)
	return cmd
}

// must runs a script and checks that its output has a text.
func (k *kitchen) must(script, want string) string {
	k.t.Helper()
	out, err := output(k.shell(script))
	if err != nil || !strings.Contains(out, want) {
		k.t.Fatalf("%s\ngot %v, want success and %q:\n%s", script, err, want, out)
	}

	return strings.TrimSpace(out)
}

// serve starts a server, and waits until a script succeeds.
func (k *kitchen) serve(user, command, ready string) (stop func()) {
	k.t.Helper()
	server := k.shell(fmt.Sprintf("exec setpriv --reuid %s --regid nogroup --clear-groups --pdeathsig TERM %s",
		user, command))
	check(k.t, server.Start())

	stop = func() {
		_ = server.Process.Signal(syscall.SIGTERM)
		_ = server.Wait()
	}
	k.t.Cleanup(stop)

	k.eventually("the server is ready", func() error {
		_, err := output(k.shell(ready))
		return err
	})

	return stop
}

// cook adds the tasks of the recipe with some exported variables, runs them, and returns the script that
// restores their backups.
func (k *kitchen) cook(variables ...string) string {
	k.must("set -e\n"+k.backUp, "")

	restore := k.restore
	for _, task := range regexp.MustCompile(`(?s)task add (\S+).*?--file (\S+)`).FindAllStringSubmatch(k.backUp, -1) {
		for _, name := range variables {
			k.must("bcm task update "+task[1]+" --secret "+name, "")
		}

		b := k.waitFor(k.backup(task[1]), "succeeded")
		restore = strings.ReplaceAll(restore, "ID /"+task[2], b.ID+" /"+task[2])
		k.must("bcm task remove --yes "+task[1], "") // the next recipe uses the same name
	}

	// Without its download, the recipe must fail and leave the new server as it is.
	if out, err := output(k.shell("export BCM_TOKEN=wrong\n" + restore)); err == nil {
		k.t.Errorf("the recipe succeeds without a download:\n%s", out)
	}

	return restore
}

func testPostgreSQLRecipe(k *kitchen) {
	k.exports += "export PGHOST=" + k.dir + "\n"
	newServer := func(data string) (stop func()) {
		k.must("runuser -u postgres -- initdb --no-sync --auth=scram-sha-256 --auth-local=peer -D "+data, "")
		k.must("sed -i '1i local all app scram-sha-256' "+data+"/pg_hba.conf", "")

		return k.serve("postgres", "postgres -D "+data+" -k "+k.dir+" -c listen_addresses= -c fsync=off", "pg_isready")
	}

	stop := newServer("old")
	k.must(`runuser -u postgres -- psql -c "CREATE ROLE app LOGIN PASSWORD 'pw'" -c 'CREATE DATABASE shop OWNER app' &&
		PGPASSWORD=pw psql -U app shop -c "CREATE TABLE goods AS SELECT 'cheese' AS name"`, "")
	restore := k.cook("PGHOST")

	k.cureBusyServer("busy-pg", "postgres", "psql shop", "")

	stop()
	newServer("new")
	k.must(restore, "")
	k.must(`PGPASSWORD=pw psql -U app shop -c 'SELECT * FROM goods'`, "cheese")
}

func testMariaDBRecipe(k *kitchen) {
	socket := k.dir + "/socket"
	bcmtest.WriteFile(k.t, k.dir+"/my.cnf", "[client]\nsocket="+socket+"\n")
	k.exports += "export MARIADB_HOME=" + k.dir + " MYSQL_PWD=open-sesame\n"
	k.backUp = strings.ReplaceAll(k.backUp, "…", "open-sesame")

	newServer := func(data string) (stop func()) {
		options := " --no-defaults --datadir=" + k.dir + "/" + data
		k.must("mariadb-install-db"+options+" --user=nobody --skip-test-db", "")

		return k.serve("nobody", "mariadbd"+options+" --skip-networking --socket="+socket, "mariadb -e 'SELECT 1'")
	}

	stop := newServer("old")
	k.must(`mariadb -e "CREATE DATABASE shop; CREATE TABLE shop.goods AS SELECT 'cheese' AS name;
		GRANT SELECT ON shop.goods TO app@localhost IDENTIFIED BY 'pw';
		CREATE DEFINER=app@localhost VIEW shop.offers AS SELECT * FROM shop.goods;
		GRANT SELECT ON shop.offers TO app@localhost"`, "")
	restore := k.cook("MARIADB_HOME")

	k.cureBusyServer("busy-maria", "root", "mariadb shop", "--secret MARIADB_HOME")

	stop()
	newServer("new")
	k.must(restore, "")
	k.must(`MYSQL_PWD=pw mariadb -u app -e 'SELECT * FROM shop.offers'`, "cheese")
}

func testSQLiteRecipe(k *kitchen) {
	k.must(`mkdir app && sqlite3 app/app.db 'PRAGMA journal_mode=WAL' "CREATE TABLE goods AS SELECT 'cheese'"`, "")
	restore := k.cook()

	// The program crashes and leaves a log that doesn't belong to the backup.
	k.must(`sqlite3 app/app.db "UPDATE goods SET \"'cheese'\" = 'tea'" '.system kill -9 $PPID'; ls app`, "app.db-wal")
	k.must(restore, "")
	k.must(`sqlite3 app/app.db 'PRAGMA integrity_check' 'SELECT * FROM goods'`, "ok\ncheese")

	k.must("rm -r app && mkdir app && "+restore, "")
	k.must(`sqlite3 app/app.db 'SELECT * FROM goods'`, "cheese")
}
