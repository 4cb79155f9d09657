package exclude

import (
	"errors"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

var sources = []string{"home/ann", "home/bob", "srv"}

// files are named from the last element of their source on.
var files = strings.Fields(`
	ann/.cache/a ann/.local/share/Trash/f ann/Downloads/x.iso ann/Library/Caches/d ann/Library/Mail/e
	ann/src/.cache/b ann/src/m.c ann/src/m.o ann/src/node_modules/i.js
	bob/.cache/c bob/.~lock.a.ods# bob/Thumbs.db bob/notes~ bob/p.jpg bob/tmp/g bob/y.iso
	srv/#recycle/j srv/$RECYCLE.BIN/k srv/eva/.local/share/Trash/l srv/log/app.log.1 srv/lost+found/h`)

// lists has patterns as people write them for other programs. ";" separates patterns, and "@" is
// the folder with the sources.
var lists = []struct{ program, patterns, leftOut, note string }{
	{"rsync", ".cache/", "ann/.cache/a ann/src/.cache/b bob/.cache/c", ""},
	{"rsync", "*.iso", "ann/Downloads/x.iso bob/y.iso", ""},
	{"rsync", "@/home/*/.cache", "ann/.cache/a bob/.cache/c", ""},
	{"rsync", "@/home/ann/Downloads/*", "ann/Downloads/x.iso", ""},
	{"rsync", "@/home/*/Library/***", "ann/Library/Caches/d ann/Library/Mail/e", ""},
	{"rsync", ".local/share/Trash", "ann/.local/share/Trash/f", "did not leave out @/srv/eva/.local/share/Trash"},
	{"rsync", "share/Trash", "", "left out nothing, not even"},
	{"rsync", "- .cache", "", "filter rules"},
	{"rsync", "*~", "bob/notes~", ""},
	{"rsync", "*.[oa]", "ann/src/m.o", ""},
	{"rsync", "*.log.[[:digit:]]", "srv/log/app.log.1", ""},
	{"rsync", "m.[^c]", "ann/src/m.o", ""},
	{"rsync", "*.log.[1]", "", "brackets"},
	{"rsync", "/tmp/*", "bob/tmp/g", "was applied inside each path"},
	{"rsync", "lost+found", "srv/lost+found/h", ""},
	{"rsync", "src/**.js", "", "not even @/home/ann/src/node_modules/i.js"},
	{"rsync", "notes~/", "", "left out nothing"},
	{"restic", "node_modules", "ann/src/node_modules/i.js", ""},
	{"restic", "**/.cache/**", "ann/.cache/a ann/src/.cache/b bob/.cache/c", ""},
	{"restic", "@/home/**/*.iso", "ann/Downloads/x.iso bob/y.iso", ""},
	{"restic", "@/home/ann/Library/*;!@/home/ann/Library/Mail", "ann/Library/Caches/d", ""},
	{"restic", "@/home/*/Library/*;!@/home/*/Library/Mail", "ann/Library/Caches/d", ""},
	{"restic", "*.iso;!@/home/ann/Downloads/x.iso", "bob/y.iso", ""},
	{"restic", "Library;!@/home/ann/Library/Mail", "ann/Library/Caches/d ann/Library/Mail/e", "included nothing again"},
	{"restic", "$HOME/.cache", "", "variables"},
	{"restic", "~/.cache", "", "~ is not expanded"},
	{"restic", "*.{jpg,png}", "", "braces"},
	{"restic", `"*.iso"`, "", "quotation marks"},
	{"restic", "ann/Downloads", "", "not even @/home/ann/Downloads"},
	{"restic", "@/srv//log/", "srv/log/app.log.1", ""},
	{"restic", "@/home/b?b/tmp", "bob/tmp/g", ""},
	{"restic", ".~lock.*#", "bob/.~lock.a.ods#", ""},
	{"restic", "[Tt]humbs.db", "bob/Thumbs.db", ""},
	{"restic", "*.ISO", "", "left out nothing"},
	{"borg", "*.jpg", "bob/p.jpg", ""},
	{"borg", "@/home/*/.cache/*", "ann/.cache/a bob/.cache/c", "did not leave out @/home/ann/src/.cache/b"},
	{"borg", "*/.cache/*", "ann/src/.cache/b", "did not leave out @/home/ann/.cache/a"},
	{"borg", "sh:**/node_modules", "", "borg's prefixes"},
	{"borg", `re:\.iso$`, "", "borg's prefixes"},
	{"borg", "pp:@/srv/log", "", "borg's prefixes"},
	{"borg", "@/home/bob", "", "never left out"},
	{"borg", "@/home/*.iso", "", "not even @/home/ann/Downloads/x.iso"},
	{"borg", "@/srv/#recycle", "srv/#recycle/j", ""},
	{"borg", "@/srv/$RECYCLE.BIN", "srv/$RECYCLE.BIN/k", ""},
}

// locate returns the source of a file and its path in it.
func locate(base, file string) (root, rel string) {
	name, rel, _ := strings.Cut(file, "/")
	i := slices.IndexFunc(sources, func(s string) bool { return path.Base(s) == name })

	return path.Join(base, sources[i]), rel
}

// omits checks the folders above a file and then the file, as a backup does.
func omits(l *List, root, file string) bool {
	for i, c := range file {
		if c == '/' && l.Excludes(root, file[:i], true) {
			return true
		}
	}

	return l.Excludes(root, file, false)
}

func TestListsOfOtherPrograms(t *testing.T) {
	var roots []Root
	for _, s := range sources {
		roots = append(roots, Root{Path: "/" + s})
	}

	for _, c := range lists {
		l, err := New(strings.Split(strings.ReplaceAll(c.patterns, "@", ""), ";"), roots)
		if err != nil {
			t.Fatal(err)
		}

		var leftOut []string
		for _, file := range files {
			if root, rel := locate("/", file); omits(l, root, rel) {
				leftOut = append(leftOut, file)
			}
		}

		if got := strings.Join(leftOut, " "); got != c.leftOut {
			t.Errorf("%s leaves out %q, want %q", c.patterns, got, c.leftOut)
		}

		notes := strings.Join(l.Notes(), "\n")
		want := strings.ReplaceAll(c.note, "@", "")
		if !strings.Contains(notes, want) || want == "" && strings.Contains(notes, "nothing") {
			t.Errorf("%s has the notes %q, want %q", c.patterns, notes, want)
		}
	}
}

// Each pattern of the table leaves out the same files as in its own program, or has a note.
func TestTableAgreesWithPrograms(t *testing.T) {
	testenv.Long(t, "runs rsync, restic and borg for each pattern")

	base, work := t.TempDir(), t.TempDir()
	for _, file := range files {
		name := path.Join(locate(base, file))
		if err := errors.Join(os.MkdirAll(path.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	run(t, work, "restic", "init", "--repo=restic")
	run(t, work, "borg", "init", "--encryption=none", "borg")

	for _, c := range lists {
		listed := dryRun(t, work, base, c.program, c.patterns)
		leftOut := slices.DeleteFunc(slices.Clone(files), func(file string) bool {
			return strings.Contains(listed, path.Join(locate(base, file))[1:])
		})

		if got := strings.Join(leftOut, " "); got != c.leftOut {
			t.Logf("%s with %s leaves out %q, not %q", c.program, c.patterns, got, c.leftOut)
			if c.note == "" {
				t.Error("got no note about this difference, want one")
			}
		}
	}
}

// dryRun returns output of a program that names the files which it would back up.
func dryRun(t *testing.T, work, base, program, patterns string) string {
	t.Helper()

	args := map[string][]string{
		"rsync":  {"-anvR"},
		"restic": {"backup", "--repo=restic", "--dry-run", "-vv"},
		"borg":   {"create", "--dry-run", "--list", "--filter=-"},
	}[program]

	for p := range strings.SplitSeq(patterns, ";") {
		args = append(args, "--exclude="+strings.ReplaceAll(p, "@", base))
	}

	if program == "borg" {
		args = append(args, "borg::archive")
	}

	for _, s := range sources {
		args = append(args, path.Join(base, s))
	}

	if program == "rsync" {
		args = append(args, "copy")
	}

	return run(t, work, program, args...)
}

func run(t *testing.T, work, program string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}

	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = work
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + work, "BORG_BASE_DIR=" + work, "RESTIC_PASSWORD=test"}

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v: %s", program, args, err, out)
	}

	return string(out)
}
