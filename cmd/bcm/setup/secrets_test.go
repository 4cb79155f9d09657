package setup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestTaskExcludesTheFilesWithSecrets(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	t.Chdir(dir)
	err = errors.Join(err,
		os.Mkdir("root", 0o700),
		os.Mkdir("other", 0o700),
		os.WriteFile("root/password", nil, 0o600),
		os.WriteFile("root/phrase[1]", nil, 0o600),
		os.Symlink("root", "link"),
	)
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		flags flags
		want  []string
	}{
		"generated secrets": {flags{}, nil},
		"standard input":    {flags{passwordFile: "-"}, nil},
		"the whole machine": {
			flags{passwordFile: "link/password", passphraseFile: "root/phrase[1]"},
			[]string{dir + "/root/password", dir + `/root/phrase\[1]`},
		},
		"some folders": {
			flags{passwordFile: "root/password", paths: []string{dir + "/other", dir + "/link"}},
			[]string{dir + "/link/password"},
		},
	} {
		if got := c.flags.secretFilePatterns(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
