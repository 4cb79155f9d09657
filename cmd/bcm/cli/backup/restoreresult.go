package backup

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// countChanges returns the number of changes of one kind.
func countChanges(j command.Run, kind fsm.ChangeKind) int64 {
	for _, c := range j.Changes {
		if c.Kind == string(kind) {
			return c.Count
		}
	}

	return 0
}

// destination names the folder and the node of a restore.
func (w *restoreFlags) destination(j command.Run) string {
	return format.Name(cmp.Or(w.target, w.disk, j.Target, "the original location")) + " on " + cmp.Or(w.node, j.Node)
}

// preview describes what a restore would do.
func (w *restoreFlags) preview(j command.Run) string {
	text := fmt.Sprintf("dry run, nothing was written: a restore to %s would write %s", w.destination(j), j.Summary())

	width := len("replaced ")
	for _, c := range j.Changes {
		width = max(width, len(c.Kind))
	}

	newLine := "\n" + strings.Repeat(" ", width+1)
	for _, c := range j.Changes {
		text += fmt.Sprintf("\n%-*s %s", width, c.Kind, format.Count(c.Count))
		if w.exact && c.Kind == string(fsm.SameFile) {
			continue // other changes would push the removed files off the screen
		}

		for _, p := range c.Paths {
			text += newLine + format.Line(p)
		}

		n := c.Count - int64(len(c.Paths))
		if n > 0 && len(c.Paths) > 0 {
			text += newLine + "and " + format.Count(n) + " more"
		}
	}

	switch {
	case j.Undoes != "":
		text += "\nfiles that were added stay, unless their folder is in the way of a file"
	case w.disk+w.until != "":
		text += "\nthe restore can't be undone"
	case !w.exact:
		text += "\nfiles added after the backup stay; --exact removes them"
	}
	if w.noUndo {
		text += "\nwith --no-undo, what it replaces or removes is lost"
	}
	if j.NeedsNoUndo != "" {
		text += "\nthe restore will fail without --no-undo, because it can't store the files that it replaces: " +
			format.Line(j.NeedsNoUndo)
	}

	return text + describeLacks(j, "\n")
}

func describeLacks(j command.Run, separator string) string {
	if j.Lacks == "" {
		return ""
	}

	return separator + "the backup lacks " + format.Line(j.Lacks)
}

// start runs a restore and prints its result. One that fails may have replaced files too.
func (w *restoreFlags) start(a *command.App, cmd *cobra.Command, job command.FollowedJob) (command.Run, error) {
	var ended command.Run
	job.OnEnd = func(r command.Run) { ended = r }
	if err := command.StartRun(a, cmd, job, w.wait, &w.output, w.resultText); err != nil {
		return ended, fmt.Errorf("%w%s", err, undoAdvice(ended))
	}

	return ended, checkWithheld(countChanges(ended, fsm.WithheldFile), "bcm job log "+ended.ID+" names")
}

// checkWithheld returns an error with exit code 3 if a restore or a download has withheld files.
func checkWithheld(files int64, whatNames string) error {
	if files == 0 {
		return nil
	}

	return usage.Unmetf("withheld %s with a credential of bcm, which needs the right cluster:write, or a restore "+
		"to the origin; %s them", format.Plural(files, "file"), whatNames)
}

// resultText describes what a restore did, or would do.
func (w *restoreFlags) resultText(j command.Run) string {
	if w.dryRun {
		return w.preview(j)
	}

	text := fmt.Sprintf("restored to %s: %s", w.destination(j), j.Summary())
	if j.Note != "" {
		text += "\n" + format.Line(j.Note)
	}
	if n := format.Value(j.Stats.Skipped); n > 0 {
		text += fmt.Sprintf("; NOT restored: %s, because another version exists there (see --overwrite)",
			format.Plural(n, "file"))
	}
	if n := countChanges(j, fsm.SameFile); n > 0 {
		text += fmt.Sprintf("; %s existed and were identical", format.Count(n))
	}
	if n := countChanges(j, fsm.RemovedFile); n > 0 {
		text += "; removed " + format.Plural(n, "item")
	}
	beside := countChanges(j, fsm.BesideFile)
	if beside > 0 && j.Undoes != "" {
		text += fmt.Sprintf("; %s from between two attempts came back as NAME.restored-TIME",
			format.Plural(beside, "file"))
	}
	if n := countChanges(j, fsm.ChangedPermissions); n > 0 {
		text += "; changed the owner or mode of " + format.Plural(n, "folder")
	}
	if n := countChanges(j, fsm.KeptFile); n > 0 {
		text += fmt.Sprintf("; kept %s %s", format.Plural(n, "item"), w.whyKept(j))
	}

	return text + describeLacks(j, "; ") + undoAdvice(j)
}

func (w *restoreFlags) whyKept(j command.Run) string {
	switch {
	case j.Undoes != "":
		return "to protect later work"
	case len(w.exclude) > 0:
		return "that the backup left out or that you excluded"
	}
	return "that the backup left out"
}

// undoAdvice returns a further line for a restore that can be undone.
func undoAdvice(j command.Run) string {
	if j.UndoUntil == nil {
		return ""
	}
	return "\nto get the files back that it has replaced or removed: bcm restore --undo " + j.ID
}
