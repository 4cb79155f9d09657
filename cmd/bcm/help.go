package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
)

// shortHelp has the commands that "bcm --help" shows, each with a few words.
var shortHelp = []struct {
	title    string
	commands [][2]string
}{
	{"Start", [][2]string{
		{"setup", "Make this machine a backup server, or add a disk"},
		{"dev", "Try a whole grid, without installing"},
		{"login", "Log in to a grid"},
	}},
	{"Every day", [][2]string{
		{"status", "Show whether all is well"},
		{"alert", "List and silence problems"},
		{"backup", "Run and inspect backups"},
		{"restore", "Bring files back"},
		{"find", "Search all backups for a file"},
		{"report", "Report a month"},
	}},
	{"Set up", [][2]string{
		{"client", "Machines to protect"},
		{"task", "What to back up"},
		{"schedule", "When to back up"},
		{"storage", "Disks and buckets"},
		{"server", "SEP sesam servers"},
		{"user", "Who may log in"},
		{"receiver", "Who is told of alerts"},
	}},
	{"Operate", [][2]string{
		{"node", "Managers and agents"},
		{"operator", "Recovery, certificates and the cluster"},
	}},
}

// helpGroups has the other commands, in the sections that "bcm help --all" adds.
var helpGroups = []struct{ title, commands string }{
	{"Look closer", "protection history upcoming audit job drill assignment notification"},
	{"People and rights", "logout whoami group acl approval token session factor provider credential"},
	{"Configure the grid", "export apply settings cert mail-server"},
	{"Run a node by hand", "secrets manager agent"},
	{"This program", "completion version"},
}

// mainCommands has the subcommands that the help of a command describes, in their order. One line names the others.
var mainCommands = map[string]string{
	"backup":   "run list show log files diff download mount cancel remove",
	"client":   "enroll list show add update explain remove",
	"node":     "add list show update mode drain impact remove",
	"operator": "state-copies recovery-kit snapshot raft ca gossip clock log debug",
	"schedule": "add list show next update pause resume remove",
	"task":     "add list show update retention enable disable remove",
}

// arrangeHelp makes the help short, and adds the examples.
func arrangeHelp(root *cobra.Command) {
	for _, c := range root.Commands() {
		if summaryOf(c) == "" {
			usage.MarkAdvanced(c)
		}

		main := strings.Fields(mainCommands[c.Name()])
		for _, sub := range c.Commands() {
			if len(main) > 0 && !slices.Contains(main, sub.Name()) {
				usage.MarkAdvanced(sub)
			}
		}
	}

	addExamples(root)
	root.SetUsageFunc(func(cmd *cobra.Command) error { return printUsage(cmd.OutOrStderr(), cmd, false) })
}

// summaryOf returns the words of the short help for a command of the root, or "" if it isn't there.
func summaryOf(c *cobra.Command) string {
	for _, section := range shortHelp {
		for _, entry := range section.commands {
			if entry[0] == c.Name() {
				return entry[1]
			}
		}
	}

	return ""
}

// printUsage prints the help of a command, apart from its description. all adds the advanced subcommands.
func printUsage(w io.Writer, cmd *cobra.Command, all bool) error {
	line := cmd.UseLine()
	if isGroup(cmd) {
		line = cmd.CommandPath() + " COMMAND"
	}

	sections := []string{"Usage:\n  " + line + "\n"}
	switch {
	case !cmd.HasParent():
		sections = append(sections, rootCommands(cmd, all)...)
	case cmd.HasAvailableSubCommands():
		sections = append(sections, subcommands(cmd, all))
	}

	if cmd.HasExample() {
		sections = append(sections, "Examples:\n"+cmd.Example+"\n")
	}

	if isGroup(cmd) {
		sections = append(sections, fmt.Sprintf("The help of a command: %s COMMAND --help\n", cmd.CommandPath()))
	} else {
		sections = append(sections, usage.FlagHelp(cmd))
	}
	if cmd.HasAvailableInheritedFlags() && !isGroup(cmd) {
		sections = append(sections, "Global flags:\n"+cmd.InheritedFlags().FlagUsages())
	}

	_, err := io.WriteString(w, strings.Join(sections, "\n"))
	return err
}

// isGroup reports whether a command does nothing but choose a subcommand.
func isGroup(cmd *cobra.Command) bool { return cmd.HasAvailableSubCommands() && cmd.SilenceUsage }

func rootCommands(root *cobra.Command, all bool) []string {
	var list strings.Builder
	for _, section := range shortHelp {
		fmt.Fprintf(&list, "%s:\n", section.title)
		for _, entry := range section.commands {
			fmt.Fprintf(&list, "  %-9s %s\n", entry[0], entry[1])
		}
	}

	sections, more := []string{list.String()}, 0
	for _, g := range helpGroups {
		commands := named(root, g.commands)
		more += len(commands)
		if all {
			sections = append(sections, g.title+":\n"+describe(commands))
		}
	}

	if all {
		return sections
	}

	return append(sections, fmt.Sprintf("%d more, such as audit, group and token: bcm help --all\n", more))
}

func subcommands(cmd *cobra.Command, all bool) string {
	main := named(cmd, mainCommands[strings.TrimPrefix(cmd.CommandPath(), "bcm ")])
	others := slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return !c.IsAvailableCommand() || slices.Contains(main, c)
	})
	if all || len(main) == 0 {
		return "Commands:\n" + describe(append(main, others...))
	}

	var names []string
	for _, c := range others {
		names = append(names, c.Name())
	}

	return fmt.Sprintf("Commands:\n%s\nMore: %s (bcm help %s --all)\n",
		describe(main), strings.Join(names, ", "), cmd.Name())
}

// named returns the available subcommands with some names, in the order of those.
func named(parent *cobra.Command, names string) (found []*cobra.Command) {
	for name := range strings.FieldsSeq(names) {
		for _, c := range parent.Commands() {
			if c.Name() == name && c.IsAvailableCommand() {
				found = append(found, c)
			}
		}
	}

	return found
}

// describe returns a line for each command.
func describe(commands []*cobra.Command) string {
	width := 0
	for _, c := range commands {
		width = max(width, len(c.Name()))
	}

	var list strings.Builder
	for _, c := range commands {
		fmt.Fprintf(&list, "  %-*s  %s\n", width, c.Name(), c.Short)
	}

	return list.String()
}

func newHelp() *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use:   "help [COMMAND]",
		Short: "Show the help of a command",
		RunE: func(cmd *cobra.Command, args []string) error {
			topic, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return usage.Errorf("there is no command %q\nSee: %s --help",
					strings.Join(args, " "), topic.CommandPath())
			}

			topic.InitDefaultHelpFlag()
			fmt.Fprintf(cmd.OutOrStdout(), "%s\n\n", strings.TrimSpace(cmp.Or(topic.Long, topic.Short)))

			return printUsage(cmd.OutOrStdout(), topic, all)
		},
	}

	cmd.Flags().BoolVar(&all, "all", false, "also describe the commands that few people need")
	return cmd
}
