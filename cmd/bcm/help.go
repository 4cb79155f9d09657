package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
)

const examples = `  bcm dev                                  try a whole grid on this machine
  bcm status                               see whether all is well
  bcm task add web --client web-1 --path /srv --schedule nightly
  bcm backup diff web                      see what the newest backup of a task has changed
  bcm backup find report.ods               search all backups for a file
  bcm report --html >report.html           prove last month's backups`

// helpGroups has the sections of the help. Commands that none of them names come last.
var helpGroups = []struct{ title, commands string }{
	{"See how things stand:", "status alert protection history upcoming report audit"},
	{"Back up and restore:", "client task schedule backup job drill repository bucket assignment"},
	{"People and rights:", "login logout whoami user group acl approval token session factor provider credential"},
	{"Operate the grid:", "export apply settings node cert operator receiver notification mail-server"},
	{"SEP sesam servers:", "sync"},
	{"Run a node:", "dev secrets manager agent"},
}

// arrangeHelp groups the commands of the root, and adds examples.
func arrangeHelp(root *cobra.Command) {
	root.Example = examples
	for _, g := range helpGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for _, c := range root.Commands() {
			if slices.Contains(strings.Fields(g.commands), c.Name()) {
				c.GroupID = g.title
			}
		}
	}
}

func newHelp() *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND]",
		Short: "Show the help of a command",
		RunE: func(cmd *cobra.Command, args []string) error {
			topic, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return usage.Errorf("there is no command %q\nSee: %s --help",
					strings.Join(args, " "), topic.CommandPath())
			}

			topic.InitDefaultHelpFlag()
			return topic.Help()
		},
	}
}
