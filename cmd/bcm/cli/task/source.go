package task

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// sourceText formats a source: its paths, or its command and the file name for the output.
func sourceText(s client.Source, separator string) string {
	if command := format.Value(s.Command); len(command) > 0 {
		return strings.Join(command, " ") + " > " + format.Value(s.Name)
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

// currentSource returns the source of a task if the flags change a part of it.
func (t *taskFlags) currentSource(a *command.App, cmd *cobra.Command, task string) (fsm.Source, error) {
	if !t.source.IsSet(cmd) || t.source.ReplacesSource() {
		return fsm.Source{}, nil
	}

	present, _, err := command.Decode[struct {
		Source fsm.Source `json:"source"`
	}](a.API(cmd).GetTask(cmd.Context(), task, nil))

	return present.Source, err
}
