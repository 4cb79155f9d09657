package backup

import (
	"fmt"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"bcm/agent/backup/exclude"
	"bcm/fsm"
)

// WarnAboutExcludes prints a warning for each exclude that probably doesn't do what was meant. old
// is the source before a change, or empty.
func WarnAboutExcludes(cmd *cobra.Command, old, source fsm.Source) {
	before, now := fullPathExcludes(old), fullPathExcludes(source)

	for _, pattern := range source.Exclude {
		advice := exclude.Advice(pattern)

		switch {
		case source.Is(fsm.CommandSource):
			advice = "it has no effect on the output of a command"
		case slices.Contains(before, pattern) && !slices.Contains(now, pattern):
			advice = "it no longer lies below a path, so it now applies inside each path"
		}

		if advice != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: exclude %q: %s\n", pattern, advice)
		}
	}
}

// fullPathExcludes returns the excludes of a source that are full paths rather than relative
// patterns.
func fullPathExcludes(s fsm.Source) []string {
	var roots []exclude.Root
	for _, p := range slices.Concat(s.Paths, s.As) {
		roots = append(roots, exclude.Root{Path: path.Clean(p)})
	}

	list, err := exclude.New(s.Exclude, roots)
	if err != nil {
		return nil // the managers refuse invalid patterns
	}

	return list.WholePaths()
}
