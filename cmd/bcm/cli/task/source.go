package task

import (
	"slices"
	"strings"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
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
