package main

import (
	_ "embed"
	"strings"

	"github.com/spf13/cobra"
)

const rootExamples = `  sudo ./bcm setup --disk /mnt/usb                 make this machine a backup server
  bcm client enroll web-1                          protect another machine
  bcm status                                       see whether all is well
  bcm restore web-1 /srv/wiki --target /tmp/wiki   bring a folder back`

// examples has command lines for the commands that shared code builds, and for some others.
//
//go:embed examples.txt
var examples string

// addExamples gives each example to the command that it runs, in place of that command's own.
func addExamples(root *cobra.Command) {
	byCommand := map[*cobra.Command][]string{}
	for line := range strings.Lines(examples) {
		if cmd := commandOf(root, line); cmd != root {
			byCommand[cmd] = append(byCommand[cmd], "  "+strings.TrimSpace(line))
		}
	}

	for cmd, lines := range byCommand {
		cmd.Example = strings.Join(lines, "\n")
	}

	root.Example = rootExamples
}

// commandOf returns the command that a line runs.
func commandOf(root *cobra.Command, line string) *cobra.Command {
	cmd := root
	for word := range strings.FieldsSeq(strings.TrimPrefix(line, "bcm ")) {
		sub := named(cmd, word)
		if len(sub) == 0 {
			break
		}
		cmd = sub[0]
	}

	return cmd
}
