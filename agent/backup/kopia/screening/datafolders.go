package screening

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"
)

// dataFolders hold people's data by convention. A * stands for each subfolder.
var dataFolders = []string{
	"data/*",
	"home/*",
	"root",
	"srv/*",
	"var/lib/containers/storage/volumes/*",
	"var/lib/docker/volumes/*",
	"var/lib/mysql",
	"var/lib/postgresql",
	"var/mail",
	"var/www/*",
}

func isHomeDirectory(folder string) bool {
	return folder == "/root" || path.Base(path.Dir(folder)) == "home"
}

// disposable matches the names of folders that programs fill and empty by themselves. The last is the name of a
// volume that belongs to one container.
var disposable = regexp.MustCompile(`^(\.?caches?|\.?venv|\.(cargo|gradle|m2|npm)|__pycache__|build|dist|` +
	`node_modules|target|te?mp|Trash|[0-9a-f]{64})$`)

func isDisposable(dir Item) bool { return disposable.MatchString(dir.Name) }

func isInDisposableFolder(file string) bool {
	return slices.ContainsFunc(strings.Split(path.Dir(file), "/"), disposable.MatchString)
}

// patternsBelow returns the patterns of the data folders relative to a source path, each as a list of names. The path
// may be a part of the pattern, as /var/lib is, or the root of a machine, as /mnt/image may be.
func patternsBelow(source string) (patterns [][]string) {
	for _, pattern := range dataFolders {
		names := strings.Split(pattern, "/")
		for i := range names {
			if i == 0 || strings.HasSuffix(source, "/"+path.Join(names[:i]...)) {
				patterns = append(patterns, names[i:])
			}
		}
	}

	return patterns
}

// eachMatch visits the changed folders of the older snapshot that match a pattern below a folder.
func (c *Comparison) eachMatch(ctx context.Context, dir Pair, patterns [][]string, visit func(Pair) error) error {
	return eachDifference(ctx, c.subdirectories, dir, func(p Pair) error {
		if !isDir(p.Older.Entry) || isDisposable(p.Older) {
			return nil
		}

		var rest [][]string
		for _, names := range patterns {
			if names[0] == "*" || names[0] == p.Older.Name {
				rest = append(rest, names[1:])
			}
		}

		switch {
		case len(rest) == 0:
			return nil
		case slices.ContainsFunc(rest, func(names []string) bool { return len(names) == 0 }):
			return visit(p)
		}

		return c.eachMatch(ctx, p, rest, visit)
	})
}
