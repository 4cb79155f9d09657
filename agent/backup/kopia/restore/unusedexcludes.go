package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/tree"
)

// ErrUnusedExclude is returned if a restore could destroy the files that a mistyped exclude was meant to keep.
var ErrUnusedExclude = errors.New("nothing was changed; correct the exclude or remove it")

// unused returns the patterns that have matched nothing so far.
func (x *excludes) unused() (patterns []string) {
	if x == nil {
		return nil
	}

	for i, effect := range x.list.Effects() {
		if effect.Match == "" && !x.used[x.patterns[i]] {
			patterns = append(patterns, x.patterns[i])
		}
	}

	return patterns
}

// firstDoubtful returns an unused pattern that was meant to keep files, or "". Exceptions keep none.
func (x *excludes) firstDoubtful() string {
	for _, pattern := range x.unused() {
		if pattern != "" && !strings.HasPrefix(pattern, "!") {
			return pattern
		}
	}

	return ""
}

func describeUnused(pattern string) string {
	advice := cmp.Or(exclude.Advice(pattern), "whole paths are those on the client, not in the target")
	return fmt.Sprintf("the exclude %q matched nothing; %s", pattern, advice)
}

// warnOfUnusedExcludes adds a warning for each pattern that had no effect, because it may be mistyped.
func (r *restorer) warnOfUnusedExcludes() {
	for _, pattern := range r.excludes.unused() {
		r.problems.Add(".", describeUnused(pattern))
	}
}

// checkExcludes returns [ErrUnusedExclude] if the restore replaces or removes files, and a pattern matches neither
// in the backup nor in the target. selectedSize must have tried the patterns on the backup.
func (r *restorer) checkExcludes(ctx context.Context, t backup.Target, destinations []destination) error {
	if !t.Exact && !t.Overwrite.Replaces() {
		return nil
	}
	defer r.meter.ResetDone()

	for _, dest := range destinations {
		if r.excludes.firstDoubtful() == "" || !dest.selection.Entry.Mode().IsDir() {
			continue
		}

		dest.target.DryRun = true
		out, err := r.openTarget(dest) // refuses a folder that the restore may not use
		if err != nil {
			return err
		}
		_ = out.Close() // nothing was written

		r.matchInTarget(ctx, dest.selection, dest.target.Dir+"/") // the slash follows a link to the target
	}

	pattern := r.excludes.firstDoubtful()
	if pattern != "" && ctx.Err() == nil {
		return refuse(fmt.Errorf("%s; %w", describeUnused(pattern), ErrUnusedExclude))
	}

	return context.Cause(ctx)
}

// matchInTarget tries the patterns on the existing files in the place of a selection, until all have matched.
func (r *restorer) matchInTarget(ctx context.Context, s *tree.Selection, place string) {
	if !s.Whole() {
		for child, err := range s.ChildrenFrom(ctx, r.rep, "") {
			if err == nil {
				r.matchInTarget(ctx, child, path.Join(place, path.Base(child.Path)))
			}
		}
		return
	}

	// Nothing matches in an unreadable folder, which is the safe outcome.
	_ = filepath.WalkDir(place, func(at string, e fs.DirEntry, _ error) error {
		if e == nil || ctx.Err() != nil || r.excludes.firstDoubtful() == "" {
			return fs.SkipAll
		}

		r.meter.AddDone(1, 0)
		rel, err := filepath.Rel(place, at)
		r.excludes.matches(path.Join(s.Path, rel), e.IsDir())

		return err
	})
}
