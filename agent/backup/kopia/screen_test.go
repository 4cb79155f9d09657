package kopia

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

func randomBytes(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.Read(data) // it never fails

	return data
}

// scramble replaces the bytes whose offsets a rule selects.
func scramble(selects func(offset, size int) bool) func([]byte) []byte {
	return func(data []byte) []byte {
		for i, b := range randomBytes(len(data)) {
			if selects(i, len(data)) {
				data[i] = b
			}
		}

		return data
	}
}

var scrambleAll = scramble(func(int, int) bool { return true })

// ransomware describes how an attack changes each file.
type ransomware struct {
	content func([]byte) []byte
	footer  int
	name    func(string) string // nil keeps it
}

func withSuffix(name string) string { return name + ".locked" }
func randomName(string) string      { return rand.Text() + ".x" }

// attack changes a share of the files below a folder that it hasn't changed yet.
func (r ransomware) attack(t *testing.T, dir string, limit int) {
	t.Helper()

	var files []string
	noError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && !strings.HasSuffix(path, ".locked") {
			files = append(files, path)
		}
		return err
	}))

	for _, path := range files[:min(len(files), limit)] {
		data, err := os.ReadFile(path)
		noError(t, err, os.WriteFile(path, append(r.content(data), randomBytes(r.footer)...), 0o600))
		if r.name != nil {
			noError(t, os.Rename(path, filepath.Join(filepath.Dir(path), r.name(filepath.Base(path)))))
		}
	}
}

const allFiles = 1 << 30

func baselineOf(good backup.Snapshot) *fsm.Baseline {
	return &fsm.Baseline{
		Good:      []string{"good"},
		Reference: "good",
		Snapshots: map[string]string{"good": string(good.ID)},
	}
}

// screenedTask makes the backups of one folder.
type screenedTask struct {
	*testEnv
	dir    string
	source fsm.Source
	first  backup.Snapshot
}

// newScreenedTask backs up a folder that a script has filled. $GO is the standard library.
func newScreenedTask(t *testing.T, w *testEnv, script string) *screenedTask {
	t.Helper()

	env := *w
	env.t = t
	task := &screenedTask{testEnv: &env, dir: t.TempDir()}
	task.source.Paths = []string{task.dir}
	task.run(script)
	task.first = task.next()

	return task
}

func (s *screenedTask) run(script string) {
	s.t.Helper()
	shellIn(s.t, s.dir, fmt.Sprintf(`GO=%q; get() { mkdir -p "$2"; cp -r "$GO/$1/." "$2"; chmod -R u+w "$2"; }; %s`,
		testenv.GoSource(s.t), script))
}

// next makes a backup, with the first one as its baseline.
func (s *screenedTask) next() backup.Snapshot {
	s.t.Helper()

	options := backup.BackupOptions{Client: "c1", Task: s.dir}
	if s.first.ID != "" {
		options.Baseline = baselineOf(s.first)
	}

	snap, err := s.engine.Backup(s.t.Context(), s.repo, s.source, options, nil)
	noError(s.t, err)
	if failure := fsm.ValueOf(snap.Screening).Failure; failure != "" {
		s.t.Fatal(failure)
	}

	return snap
}

func TestAttacksAreFound(t *testing.T) {
	t.Parallel()

	first := func(n int) func([]byte) []byte { return scramble(func(at, _ int) bool { return at < n }) }
	after := func(n int) func([]byte) []byte { return scramble(func(at, _ int) bool { return at >= n }) }
	stripes := func(skip, length, period int) func([]byte) []byte {
		return scramble(func(at, _ int) bool { return at >= skip && (at-skip)%period < length })
	}
	withHeader := func(header string) func([]byte) []byte {
		return func(data []byte) []byte { return append([]byte(header), scrambleAll(data)...) }
	}
	inBase64 := func(data []byte) []byte { return base64.StdEncoding.AppendEncode(nil, scrambleAll(data)) }
	otherEnding := func(name string) string { return strings.ReplaceAll(name, ".", "_") + ".enc" }

	corpora := map[string]string{"code": "get go/types .", "photos": "for d in a b c; do get image/testdata $d; done"}

	w := newRepository(t, Options{})
	for name, r := range map[string]ransomware{
		"whole":                       {scrambleAll, 0, nil},
		"suffix and footer":           {scrambleAll, 512, withSuffix},
		"own header":                  {withHeader("ENCRYPTED BY NOBODY\x00\x01"), 0, withSuffix},
		"openssl":                     {withHeader("Salted__"), 16, withSuffix},
		"base64":                      {inBase64, 0, withSuffix},
		"other ending":                {scrambleAll, 256, otherEnding},
		"random name":                 {scrambleAll, 256, randomName},
		"first 256 bytes":             {first(256), 0, nil},
		"first 4 KiB":                 {first(4 << 10), 256, withSuffix},
		"4 of 40 KiB":                 {stripes(0, 4<<10, 40<<10), 256, withSuffix},
		"64 of 192 bytes":             {stripes(0, 64, 192), 256, withSuffix},
		"5 bytes kept":                {after(5), 334, withSuffix},
		"512 bytes kept":              {after(512), 256, randomName},
		"4 KiB kept":                  {after(4 << 10), 0, nil},
		"start kept, then stripes":    {stripes(64, 16, 32), 512, withSuffix},
		"the same without any footer": {stripes(64, 16, 32), 0, nil},
	} {
		for files, script := range corpora {
			t.Run(name+"/"+files, func(t *testing.T) {
				task := newScreenedTask(t, w, script)
				r.attack(t, task.dir, allFiles)

				if found := task.next().Screening; !found.LooksEncrypted() {
					t.Errorf("got %+v, want an attack", found)
				}
			})
		}
	}
}

func TestAttackThatRenamesFoldersIsListed(t *testing.T) {
	t.Parallel()

	task := newScreenedTask(t, newRepository(t, Options{}), "get strings docs/a; get bytes docs/b; get io other")
	ransomware{scrambleAll, 0, withSuffix}.attack(t, task.dir+"/docs", allFiles)
	task.run("mv docs/a docs/a.locked; mv docs docs.locked")
	snap := task.next()

	var pairs []string
	noError(t, task.engine.FindEncrypted(t.Context(), task.repo, task.first.ID, snap.ID, func(c backup.Change) {
		pairs = append(pairs, c.Path+" "+c.Successor)
	}))

	isCounted := int64(len(pairs)) == snap.Screening.Encrypted().Files && snap.Screening.LooksEncrypted()
	if !isCounted || !slices.Contains(pairs, "/docs/a/builder.go /docs.locked/a.locked/builder.go.locked") {
		t.Errorf("got %v for %+v, want each file with its successor", pairs, snap.Screening)
	}
}

func TestAttackIsFoundInADividedBackupOfAHugeFolder(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	d, dir := newDividedEnv(t, 3, Options{HugeFolder: 20}), t.TempDir()
	noError(t, os.CopyFS(dir, os.DirFS(testenv.GoSource(t)+"/go/types")))
	d.source.Paths = []string{dir}
	first := d.divided()

	ransomware{scrambleAll, 0, withSuffix}.attack(t, dir, allFiles)
	d.options.Baseline = baselineOf(first)
	if found := d.divided().Screening; found.Encrypted().Files < first.Files*9/10 {
		t.Errorf("got %+v, want nearly all of %d files", found, first.Files)
	}
}

func TestSlowAttackAddsUp(t *testing.T) {
	t.Parallel()

	task := newScreenedTask(t, newRepository(t, Options{}), "get go/types .")
	for day := int64(1); day <= 4; day++ {
		ransomware{scrambleAll, 0, withSuffix}.attack(t, task.dir, 5)
		found := task.next().Screening
		if found.Encrypted().Files != 5*day || found.LooksEncrypted() != (day == 4) {
			t.Errorf("day %d: got %+v, want five more files", day, found)
		}
	}
}

func TestDumpsAreScreened(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	for filter, want := range map[string]bool{"gzip": false, "sed s/1/2/": false, "head -c 99999 /dev/urandom": true} {
		task := &screenedTask{testEnv: w, dir: filter}
		task.source = fsm.Source{Command: []string{"seq 20000"}, Shell: true, Name: "dump"}
		task.first = task.next()

		task.source.Command = []string{"{ seq 20000 || :; } | " + filter}
		if found := task.next().Screening; found.LooksEncrypted() != want {
			t.Errorf("%s: got %+v, want %v", filter, found, want)
		}
	}
}

// machine has the folders of a small server.
const machine = `
	get go/types usr/share/app; get go/ast usr/lib/base; get net/http usr/lib/net
	get strings home/ann/docs; get bytes home/ann/docs/more; get go/types home/ann/.cache
	get strconv home/bob/src/app; get go/types home/bob/src/app/build; get io home/bob/docs
	get image/testdata srv/photos
	get go/doc var/lib/docker/volumes/shop; get go/doc var/lib/docker/volumes/$(printf %064d 7)
	get go/doc var/lib/docker/overlay2/1`

func TestOrdinaryDaysAndLosses(t *testing.T) {
	t.Parallel()

	const noise = `noise() { for i in $(seq $2); do head -c $((i * 997)) /dev/urandom >"$1/$i.$3"; done; }; `

	w := newRepository(t, Options{})
	for name, c := range map[string]struct{ script, want string }{
		"a package is removed":       {"rm -r usr/share/app", ""},
		"a package is upgraded":      {"rm -r usr/share/app; get go/parser usr/share/app-2", ""},
		"a cache is emptied":         {"rm -r home/ann/.cache/*", ""},
		"a cache gets packed files":  {"rm -r home/ann/.cache/*; noise home/ann/.cache 60 br", ""},
		"a build folder is removed":  {"rm -r home/bob/src/app/build", ""},
		"a container is removed":     {"cd var/lib/docker; rm -r overlay2/1 volumes/0*", ""},
		"a home is renamed":          {"mv home/ann home/anna", ""},
		"photos are moved":           {"mv srv/photos home/bob/", ""},
		"files are compressed":       {"gzip -r home/ann/docs", ""},
		"a folder is packed":         {"cd home/bob; tar czf docs.tgz docs; rm -r docs", ""},
		"photos get a comment":       {`for f in srv/photos/*.*; do echo "taken by Ann" >>$f; done`, ""},
		"keys come as documents go":  {"rm -r usr/share/app/*; noise usr/share/app 40 gpg", ""},
		"all homes are gone":         {"rm -r home/*", "home/ann home/bob"},
		"a new login after a loss":   {"rm -r home/ann; get go/doc home/ann/.config", "home/ann"},
		"a home is truncated":        {"find home/ann -type f -exec truncate -s 0 {} +", "home/ann"},
		"a home is tidied up":        {"cd home/ann; mv docs documents", ""},
		"files are packed with lzma": {"xz --format=lzma home/ann/docs/*.go home/ann/docs/more/*.go", ""},
		"only a cache is left":       {"rm -r home/ann/docs", "home/ann"},
		"a volume is gone":           {"rm -r var/lib/docker/volumes/shop", "var/lib/docker/volumes/shop"},
		"a loss beside a large gain": {"rm -r srv/photos/*; get net/http srv/new", "srv/photos"},
		"a loss with a copy in /tmp": {"mkdir tmp; mv srv/photos tmp/", "srv/photos"},
		"most of the source is gone": {"rm -r usr var/lib/docker/overlay2 home/bob", ". home/bob"},
	} {
		t.Run(name, func(t *testing.T) {
			task := newScreenedTask(t, w, machine)
			task.run(noise + c.script)

			found := task.next().Screening
			var emptied []string
			for _, f := range found.Shrunken {
				name, err := filepath.Rel(task.dir, f.Path)
				if err == nil && f.IsEmptied() {
					emptied = append(emptied, name)
				}
			}

			slices.Sort(emptied)
			if strings.Join(emptied, " ") != c.want || found.LooksEncrypted() {
				t.Errorf("got %+v, want the emptied folders %q and no attack", found, c.want)
			}
		})
	}
}

func TestRestoreAfterAnAttackKeepsLaterWork(t *testing.T) {
	t.Parallel()

	task := newScreenedTask(t, newRepository(t, Options{}), `get strings kept; get io renamed
		echo 1 >kept/tiny; echo 1 >note; seq 999 >draft; head -c 999 /dev/urandom >keys`)
	before := listTree(t, task.dir+"/kept")
	ransomware{scrambleAll, 16, nil}.attack(t, task.dir+"/kept", allFiles)
	ransomware{scrambleAll, 16, withSuffix}.attack(t, task.dir+"/renamed", allFiles)
	task.run(`printf '\1\2' >kept/tiny; echo 2 >note; seq 1000 >draft; head -c 999 /dev/urandom >keys`)

	stats := task.restoreTo(task.first.ID, "/", backup.Target{ToOrigin: true, Overwrite: fsm.IfEncrypted})
	assertSameListing(t, before, listTree(t, task.dir+"/kept"))
	task.run(`diff "$GO/io/io.go" renamed/io.go; test -e renamed/io.go.locked; grep -q 1000 draft; grep -q 2 note`)
	wantEqual(t, "the files that stay", stats.Skipped, 3)

	if found := task.next().Screening; found.HasFindings() {
		t.Errorf("got %+v after the restore, want no findings", found)
	}
}
