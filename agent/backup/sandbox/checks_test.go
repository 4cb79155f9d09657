package sandbox_test

import (
	"os"
	"testing"

	"bcm/internal/test/testenv"
)

// checkAll runs scripts beside the files that a script in testdata creates.
func checkAll(t *testing.T, setup string, runs map[string]run) {
	t.Helper()
	script, err := os.ReadFile("testdata/" + setup)
	must(t, err)

	box := newSandbox(t, t.TempDir(), string(script))
	for name, r := range runs {
		t.Run(name, func(t *testing.T) { r.check(t, box) })
	}
}

func TestPostgreSQL(t *testing.T) {
	testenv.Long(t, "starts many database servers")
	need(t, "pg_dump")

	edited := func(edit string) string { return "sed '" + edit + "' plain >x; check-postgresql x shop" }
	runs := map[string]run{
		"ascii":             {"check-postgresql ascii old | cat", passed, ""},
		"base backup":       {"check-postgresql base.tar postgres", passed, ""},
		"locale of a base":  {"check-postgresql foreign.tar shop", unable, "locale"},
		"locale of another": {"check-postgresql foreign.tar postgres", unable, "locale"},
		"locale of Windows": {"sed s/xx_XX.UTF-8/German.1252/ create >x; check-postgresql x shop", unable, "locale"},
		"extension":         {edited("s/postgres_fdw/absent/"), unable, "extension absent"},
		"newer":             {edited("s/dump version /&9/; s/lock_timeout/new/"), unable, "install PostgreSQL 9"},
		"duplicate":         {edited("s/secret7/secret8/"), failed, "23505 at line"},
		"bad row":           {edited(`s/^7\t/secret\t/`), failed, "22P02 at line"},
		"rows as SQL":       {edited("/^COPY /d"), failed, "at line"},
		"no table":          {edited("/^CREATE TABLE/,/^);/d"), failed, "42P01"},
		"no database":       {"check-postgresql create other", failed, "no such database"},
		"bad question":      {"check-postgresql plain shop 'SELECT note::int FROM orders'", failed, "22P02"},
		"empty folder":      {"mkdir empty; check-postgresql empty shop", failed, "neither"},
		"cut folder":        {"cp -r folder f; truncate -s '<999' f/[0-9]*; check-postgresql f shop", failed, "cut"},
	}

	for _, file := range []string{"plain", "create", "clean.gz", "custom", "dump.tar", "folder", "all"} {
		const questions = ` "SELECT count = 2000 FROM totals" "SELECT text_like_a_dump() ~ 'GRANT'"`
		runs[file] = run{"check-postgresql " + file + " shop" + questions, passed, "true: SELECT text"}
	}
	for _, file := range []string{"plain", "clean.gz", "custom", "dump.tar", "all", "base.tar"} {
		const cut = "; head -c $(($(wc -c <$f) * 6 / 10)) $f >cut-$f; check-postgresql cut-$f shop"
		runs["cut "+file] = run{"f=" + file + cut, failed, "cut off"}
	}

	checkAll(t, "postgresql.sh", runs)
}

func TestMariaDB(t *testing.T) {
	testenv.Long(t, "starts many database servers")
	need(t, "mariadb-install-db")

	checkAll(t, "mariadb.sh", map[string]run{
		"definers":      {"check-mariadb plain shop 'SELECT n = 2000 FROM totals' | cat", passed, ""},
		"all":           {"check-mariadb all shop 'SELECT n = 2000 FROM totals'", passed, ""},
		"collation":     {"sed s/COLLATE=/COLLATE=new/ plain >x; check-mariadb x shop", unable, "collation"},
		"violation":     {"check-mariadb violation shop", failed, "ERROR 4025 (23000) at line"},
		"bad question":  {"check-mariadb plain shop 'UPDATE orders SET id = note'", failed, "ERROR 1366"},
		"compact":       {"grep -v ^-- plain >x; check-mariadb x shop", unable, "--compact"},
		"empty":         {": >x; check-mariadb x shop", failed, "cut off"},
		"cut at a line": {"head -n -2 plain >x; check-mariadb x shop", failed, "cut off"},
		"cut":           {"head -c 9999 plain >x; check-mariadb x shop", failed, "cut off"},
	})
}

func TestSQLite(t *testing.T) {
	need(t, "sqlite3")

	const damage = " x; yes secret | dd of=x bs=4096 seek=4 count=1 conv=notrunc || true; check-sqlite x"
	checkAll(t, "sqlite.sh", map[string]run{
		"good":                  {"check-sqlite good 'SELECT count(*) = 2000 FROM orders'", passed, ""},
		"collation":             {"check-sqlite collation", unable, "no such collation"},
		"function":              {"check-sqlite function", unable, "function: app"},
		"damage":                {"cp good" + damage, failed, ""},
		"damage with collation": {"cp collation" + damage, failed, ""},
		"cut with collation":    {"head -c 20000 collation >x; check-sqlite x", failed, "malformed"},
		"rows as answer":        {"check-sqlite good 'SELECT * FROM orders'", failed, "not true"},
		"bad question":          {"check-sqlite good 'SELECT json_extract(1, note) FROM orders'", failed, "question"},
	})
}
