package task

import (
	"fmt"
	"slices"
	"strings"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// sourceText formats a source. A command is followed by the file name for its output.
func sourceText(s client.Source, separator string) string {
	if command := format.Value(s.Command); len(command) > 0 {
		return strings.Join(command, " ") + " > " + format.Value(s.Name)
	}

	workload := fsm.Source{Postgres: format.Value(s.Postgres), Disk: format.Value(s.Disk), VM: format.Value(s.Vm)}
	switch {
	case format.Value(s.TrackChanges):
		return workload.Describe() + ", by its changed blocks"
	case !workload.Is(fsm.FileSource):
		return workload.Describe()
	}

	paths := slices.Clone(format.Value(s.Paths))
	for i, origin := range format.Value(s.As) {
		if i < len(paths) && origin != paths[i] {
			paths[i] += " as " + origin
		}
	}

	return strings.Join(paths, separator)
}

// excludedText lists what a source leaves out, one item a line.
func excludedText(s client.Source) string {
	lines := slices.Clone(format.Value(s.Exclude))
	if format.Value(s.OneFileSystem) {
		lines = append(lines, "other file systems (--one-file-system)")
	}
	if format.Value(s.ExcludeSnapshots) {
		lines = append(lines, "snapshots, read-only images and mounts of containers (--exclude-snapshots)")
	}

	return strings.Join(lines, "\n")
}

// slotOf returns the replication slot of a task, "" if it has none.
func slotOf(t client.Task) string {
	if t.Source.Postgres == nil {
		return ""
	}
	return (&fsm.Source{Slot: format.Value(t.Source.Slot)}).SlotOf(t.Id)
}

// leftAtSource says how to remove what a task keeps at its source, "" if it keeps nothing.
func leftAtSource(t client.Task) string {
	switch {
	case slotOf(t) != "":
		return "the server keeps its log for the task until you run there: " +
			"SELECT pg_drop_replication_slot('" + slotOf(t) + "');"
	case format.Value(t.Source.TrackChanges):
		return fmt.Sprintf("the machine keeps the task's checkpoints until you run this on its host, "+
			"after virsh start --paused if it is off: "+
			"virsh checkpoint-list --name %q | grep ^bcm-%s- | xargs -n1 virsh checkpoint-delete %[1]q",
			format.Value(t.Source.Vm), t.Id)
	}

	return ""
}

// sourceFlags can make a task leave a server or a machine.
var sourceFlags = []string{"postgres", "vm", "disk", "path", "shell", "command"}

// leftAtFormerSource is [leftAtSource] for a changed task.
func leftAtFormerSource(before, after client.Task) string {
	old, now := before.Source, after.Source
	switch {
	case slotOf(before) != "" && format.Value(old.Postgres) != format.Value(now.Postgres):
		return "if the task no longer names a server that it has read, " + leftAtSource(before)
	case format.Value(old.Vm) != format.Value(now.Vm):
		return leftAtSource(before)
	}

	return ""
}
