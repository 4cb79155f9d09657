package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/sesamsim/table"
)

// TestRestart checks that after a restart everything acknowledged exists, and nothing else.
func TestRestart(t *testing.T) {
	dir := t.TempDir()
	env := newTestEnv(t, "--data-dir="+dir, "--demo")
	env.post("users/create", `{"name":"eve","password":"e","groups":["ADMIN",4]}`)
	env.post("credentials/create", `{"type":"LDAP","secret":"s","port":389}`)
	env.post("externalgroups/create", `{"externalId":"e"}`)
	env.post("externalgroups/1/groups", `[["OPERATOR"]]`)
	env.post("groups/create", `{"name":"g","rolesList":["All"]}`)
	env.post("schedules/delete", `"WEEKLY-FULL"`)
	env.post("/bcm-ext/v1/cluster-mode", `{"mode":"managed"}`)
	env.post("clients/create", `{"id":9007199254740993,"name":"big"}`) // too large for a float64
	id := env.post("backups/start", startMail).column("savesetId")[0].(string)
	session := env.session(t)

	paths := []string{
		"users",
		"groups",
		"credentials",
		"externalgroups",
		"externalgroups/1/groups",
		"schedules",
		"clients",
		"locations",
		"acls",
		"backupevents",
		"backups/findTasks",
		"datastores",
		"mediapools",
		"drivegroups",
		"drives",
		"media",
		"/bcm-ext/v1/cluster-mode",
		v1 +
			"roleRelations",
	}

	before := map[string]string{}
	for _, p := range paths {
		before[p] = env.get(p).text
	}

	results := len(env.get("backups").column("id"))
	env.end()

	y := newTestEnv(t, "--data-dir="+dir) // without --demo, as everything is in the file
	y.clock.advance(time.Hour)
	y.get("backups/" + id).wantMembers(`{"state":"CANCELLED","resultsSts":"3"}`) // the running backup was cancelled

	for _, p := range paths {
		after := y.get(p).text
		if p == "backups/findTasks" { // the task's state has changed, too
			after = strings.Replace(after, `"resultsSts":"CANCELLED"`, `"resultsSts":"IN_QUEUE"`, 1)
		}
		if after != before[p] {
			t.Errorf("%s\nbefore %s\nafter  %s", p, before[p], after)
		}
	}

	if n := len(y.get("backups").column("id")); n != results {
		t.Errorf("%d results, want %d", n, results)
	}

	y.as(basic("eve", "e")).get("clients")
	y.as(session).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	y.post("backups/start", startMail).wantColumn("state", `["IN_QUEUE"]`)
}

func TestOneServerPerDirectory(t *testing.T) {
	dir := t.TempDir()
	env := newTestEnv(t, "--data-dir="+dir)
	if _, err := newServer(defaults(t, "--data-dir="+dir), time.Now, nullLogger()); err == nil {
		t.Fatal("two servers share a directory")
	}

	env.get("clients").wantColumn("id", `[0]`)
}

func TestBadDataFile(t *testing.T) {
	for name, content := range map[string]string{
		"truncated":    `{"format":1,"tables":{"clients":[{"id":1`,
		"other format": `{"format":3,"tables":{}}`,
		"no JSON":      "x",
		"empty":        "",
		"odd row":      `{"format":1,"tables":{"users":[{"id":"x","name":"a"}]}}`,
		"odd list":     `{"format":1,"tables":{"users":[{"id":1,"name":"a","groups":["x"]}]}}`,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "sesam.json")
			write(t, path, content)

			if _, err := newServer(defaults(t, "--data-dir="+dir), time.Now, nullLogger()); err == nil {
				t.Fatal("the file was accepted")
			}
			b, err := os.ReadFile(path)
			if err != nil || string(b) != content {
				t.Errorf("an unreadable file was changed: got %v %q, want no error and b %q", err, b, content)
			}
		})
	}
}

// TestChangesAreAppended checks that changes are appended to the file, which is rewritten only from
// time to time; that an incomplete last change is ignored; and that invalid changes are
// refused.
func TestChangesAreAppended(t *testing.T) {
	dir := t.TempDir()
	env := newTestEnv(t, "--data-dir="+dir, "--demo")
	file := filepath.Join(dir, "sesam.json")
	document := read(t, file)
	env.post("clients/create", `{"name":"a"}`)
	env.post("clients/delete", `4`)
	env.post("users/create", `{"name":"eve","password":"e","groups":["ADMIN"]}`)
	before := string(env.sim.DB.Document())
	added := env.post("clients/create", `{"id":8,"name":"last"}`).text

	changes, ok := strings.CutPrefix(read(t, file), document)
	if !ok || len(changes) > 10*len(added) {
		t.Fatalf("the file was rewritten, or %d bytes were added", len(changes))
	}

	for _, c := range []struct{ what, content, want string }{
		{"all", document + changes, string(env.sim.DB.Document())},
		{"cut off", document + changes[:len(changes)-len(added)/2], before},
		{"no JSON", document + "x" + changes, ""},
		{"unknown table", document + `[{"table":"nope","gone":1}]`, ""},
	} {
		db, err := openDataFile(t, env, t.TempDir(), c.content)
		if (err != nil) != (c.want == "") || (err == nil && string(db.Document()) != c.want) {
			t.Errorf("%s: error %v, or the state differs", c.what, err)
		}
	}

	for range 3 * len(document) / len(added) {
		env.post("clients/update", `{"id":8,"usercomment":"again"}`)
	}

	if n := len(read(t, file)); n > 3*len(document) {
		t.Errorf("the file grows without limit: %d bytes, %d at first", n, len(document))
	}
}

// openDataFile returns a database with the content of a data file, which it writes to dir.
func openDataFile(t *testing.T, env *testEnv, dir, content string) (*table.DB, error) {
	t.Helper()
	write(t, filepath.Join(dir, "sesam.json"), content)
	db := table.New(env.sim.Tables(), nullLogger())
	_, err := db.Open(dir)
	if err := db.Close(); err != nil {
		t.Error(err)
	}

	return db, err
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	return string(b)
}

// TestWriteFails checks that a change that can't be written isn't acknowledged.
func TestWriteFails(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	env := newTestEnv(t, "--data-dir="+dir)
	move := func(from, to string) {
		t.Helper()
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}

	move(dir, dir+"-gone")
	env.post("clients/create", `{"name":"a"}`).wantError(http.StatusInternalServerError, "SERVER_ERROR_INTERNAL")
	env.get("clients/0").wantMembers(`{"id":0}`)
	move(dir+"-gone", dir)
	env.post("clients/create", `{"name":"b"}`)
}

// TestChangeIsAtomic checks that a change that fails halfway has no effect.
func TestChangeIsAtomic(t *testing.T) {
	env := newTestEnv(t, "--data-dir="+t.TempDir(), "--demo")
	content := env.sim.DB.Document()
	before := string(content)
	boom := errors.New("boom")
	for i, do := range []func(*table.Tx) error{
		func(t *table.Tx) error {
			_, err := t.Create(t.Schema("datastores"), map[string]any{"name": "n"})
			return err
		},
		func(t *table.Tx) error { return t.Remove(t.Schema("tasks"), t.Get("tasks", "mail")) },
		// refused by remove itself
		func(t *table.Tx) error { return t.Remove(t.Schema("groups"), t.Get("groups", "1")) },
		func(t *table.Tx) error { return t.Remove(t.Schema("users"), t.Get("users", "4")) },
		func(t *table.Tx) error {
			_, err := t.Update(t.Schema("clients"), map[string]any{"id": int64(1), "name": "new"})
			return err
		},
		func(t *table.Tx) error { panic(boom) },
	} {
		func() {
			defer func() { _ = recover() }()
			err := env.sim.DB.Change(env.now(), func(t *table.Tx) error { return errors.Join(do(t), boom) })
			if !errors.Is(err, boom) {
				t.Errorf("%d: got %v, want %v", i, err, boom)
			}
		}()

		if content := env.sim.DB.Document(); string(content) != before {
			t.Errorf("%d: the state has changed", i)
		}
	}

	// Ids are released as well: the next one is the same as without the failed changes.
	env.post("users/create", `{"name":"next"}`).wantMembers(`{"id":5}`)
}

// TestFileIsAtomic checks that the file is complete at any moment.
func TestFileIsAtomic(t *testing.T) {
	dir := t.TempDir()
	env := newTestEnv(t, "--data-dir="+dir)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range 200 {
			if _, err := env.try("POST", "clients/create", fmt.Sprintf(`{"name":"c%d"}`, i)); err != nil {
				t.Error(err)
			}
		}
	}()

	seen, copied := 0, t.TempDir()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}

		db, err := openDataFile(t, env, copied, read(t, filepath.Join(dir, "sesam.json")))
		if err != nil {
			t.Fatal(err)
		}

		n := 0
		if err := db.View(time.Time{}, func(t *table.Tx) error {
			n = len(t.All("clients"))
			return nil
		}); err != nil {
			t.Fatal(err)
		}

		if n < seen {
			t.Fatalf("the file went from %d back to %d clients", seen, n)
		}

		seen = n
	}

	if seen != 201 {
		t.Errorf("%d clients in the file, want 201", seen)
	}
}
