package source

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/fs/ignorefs"
	"github.com/kopia/kopia/snapshot/policy"

	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// smallTree returns a folder with three levels of the same few names.
func smallTree(t *testing.T) string {
	t.Helper()

	dir := t.TempDir()
	for _, file := range strings.Fields("a/a/a a/a/b.c a/b a/ab/b b/a b/b/ab b/b.c/a ab b.c") {
		file = path.Join(dir, file)
		if err := errors.Join(os.MkdirAll(path.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func openRoot(t *testing.T, dir string, excludes ...string) fs.Directory {
	t.Helper()

	src, err := openPaths(fsm.Source{Paths: []string{dir}, Exclude: excludes}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(src.Close)

	root, err := src.root()
	if err != nil {
		t.Fatal(err)
	}

	return root
}

func listAll(t *testing.T, dir fs.Directory, prefix string) (all []string) {
	t.Helper()
	defer dir.Close()

	entries, err := fs.GetAllEntries(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range entries {
		all = append(all, prefix+e.Name())
		if sub, ok := e.(fs.Directory); ok {
			all = append(all, listAll(t, sub, prefix+e.Name()+"/")...)
		}
	}

	return slices.Sorted(slices.Values(all))
}

// starsAfterException matches "!**/name". Without a slash before the stars, kopia reads them as one
// star, and so leaves out files that the rule is meant to keep.
var starsAfterException = regexp.MustCompile(`^!(\*\*/.)`)

// Earlier versions used kopia's matcher, and their tasks must keep their meaning.
func TestRelativeExcludesMatchAsInKopia(t *testing.T) {
	dir, random := smallTree(t), rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }

	for range testenv.Size(100, 2000) {
		var rules []string
		for range 1 + random.IntN(3) {
			var names []string
			for range 1 + random.IntN(3) {
				names = append(names, pick("a", "b", "*", "**", "?", "a*", "*.c", "[ab]", "a**", `\a`))
			}
			rules = append(rules, pick("", "", "!")+pick("", "/")+strings.Join(names, "/")+pick("", "", "/"))
		}

		p := Policy()
		for _, rule := range rules {
			rule = starsAfterException.ReplaceAllString(rule, "!/$1")
			p.FilesPolicy.IgnoreRules = append(p.FilesPolicy.IgnoreRules, rule)
		}

		policies := policy.BuildTree(map[string]*policy.Policy{".": p}, Policy())

		want := listAll(t, ignorefs.New(openRoot(t, dir), policies), "")
		if got := listAll(t, openRoot(t, dir, rules...), ""); !slices.Equal(got, want) {
			t.Errorf("%q keeps %q, want %q", rules, got, want)
		}
	}
}

// countdown is a context that ends when it was asked a number of times.
type countdown struct {
	context.Context
	cancel func()
	left   int
}

func (c *countdown) Err() error {
	if c.left--; c.left < 0 {
		c.cancel()
	}

	return c.Context.Err()
}

func TestCountingCanEndAtAnyMoment(t *testing.T) {
	source := fsm.Source{Paths: []string{smallTree(t)}}
	src, err := openPaths(source, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()

	for steps := 0; ; steps++ {
		ctx, cancel := context.WithCancel(t.Context())
		files, _, err := src.Size(&countdown{ctx, cancel, steps}, source)
		cancel()

		if errors.Is(err, context.Canceled) {
			continue
		}
		if err != nil || files != 9 {
			t.Errorf("got %d files and %v, want 9", files, err)
		}

		return
	}
}

func TestUnreadableEntryIsExcludedOnlyIfADirectoryWouldBe(t *testing.T) {
	src, err := openPaths(fsm.Source{Paths: []string{t.TempDir()}, Exclude: []string{"/*", "!/data/"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()

	root, err := src.root()
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]bool{"data": false, "other": true} {
		if got := src.reader.excluded(root.(*dirNode), name, newUnreadableNode(name)); got != want {
			t.Errorf("%s is excluded: got %v, want %v", name, got, want)
		}
	}
}
