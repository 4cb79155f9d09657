package kopia

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
)

// changeRandomly writes, touches and removes some files, so that some become folders and the reverse.
func changeRandomly(t *testing.T, r *rand.Rand, dir string, count int) {
	isFolder := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.IsDir()
	}

	for range count {
		at := dir
		for range 1 + r.IntN(3) {
			if !isFolder(at) {
				noError(t, os.RemoveAll(at))
			}

			noError(t, os.MkdirAll(at, 0o700))
			at = filepath.Join(at, []string{"a", "a.b", "a-", "B", "ä"}[r.IntN(5)])
		}

		if isFolder(at) && r.IntN(3) > 0 {
			continue
		}

		noError(t, os.RemoveAll(at))
		if r.IntN(4) > 0 {
			noError(t, os.WriteFile(at, []byte(strings.Repeat("x", r.IntN(3))), 0o600))
		}
	}
}

var diffLines = map[*regexp.Regexp][]string{
	regexp.MustCompile(`^Only in old(.*): (.*)$`):       {"deleted $1/$2"},
	regexp.MustCompile(`^Only in new(.*): (.*)$`):       {"new $1/$2"},
	regexp.MustCompile(`^Files old(\S*) and .*$`):       {"changed $1"},
	regexp.MustCompile(`^File old(\S*) is .* while .*`): {"deleted $1", "new $1"},
}

// changesByDiff returns what diff finds between the folders old and new.
func changesByDiff(t *testing.T, dir string) (all []string) {
	cmd := exec.CommandContext(t.Context(), "diff", "-rq", "old", "new")
	cmd.Dir, cmd.Env = dir, []string{"LC_ALL=C.UTF-8"}
	out, _ := cmd.Output() // it exits with 1 if they differ

	for line := range strings.SplitSeq(string(out), "\n") {
		for pattern, changes := range diffLines {
			for _, change := range changes {
				if pattern.MatchString(line) {
					all = append(all, pattern.ReplaceAllString(line, change))
				}
			}
		}
	}

	return all
}

func TestCompareAgreesWithDiff(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		source, restored := t.TempDir(), t.TempDir()

		var ids []backup.SnapshotID
		for i, name := range []string{"old", "new"} {
			changeRandomly(t, r, source, 60-40*i)
			ids = append(ids, w.backup(source).ID)
			noError(t, os.Rename(w.restore(ids[i]), filepath.Join(restored, name)))
		}

		var got []string
		noError(t, w.engine.Compare(t.Context(), w.repo, ids[0], ids[1], "/", func(c backup.Change) {
			got = append(got, fmt.Sprint(c.Kind, " ", c.Path))
		}))

		want := changesByDiff(t, restored)
		slices.Sort(got)
		slices.Sort(want)

		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("seed %d: got\n%q\nwant some changes:\n%q", seed, got, want)
		}
	}
}
