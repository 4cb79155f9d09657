package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
)

func TestHelpGroupsNameAllCommands(t *testing.T) {
	var want, got []string
	for _, section := range shortHelp {
		for _, entry := range section.commands {
			want = append(want, entry[0])
		}
	}
	if len(want) != 18 {
		t.Errorf("the short help has %d commands, want 18", len(want))
	}

	for _, g := range helpGroups {
		want = append(want, strings.Fields(g.commands)...)
	}

	for _, c := range newRoot().Commands() {
		if c.IsAvailableCommand() {
			got = append(got, c.Name())
		}
	}

	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got the commands\n%v\nwant those of the groups\n%v", got, want)
	}
}

func TestMainCommandsExist(t *testing.T) {
	root := newRoot()
	for parent, names := range mainCommands {
		if found := named(commandOf(root, parent), names); len(found) != len(strings.Fields(names)) {
			t.Errorf("bcm %s has only %d of the commands %s", parent, len(found), names)
		}
	}
}

// leaves returns the commands at or below cmd that do something themselves.
func leaves(cmd *cobra.Command) (all []*cobra.Command) {
	if !isGroup(cmd) && cmd.IsAvailableCommand() {
		all = append(all, cmd)
	}
	for _, sub := range cmd.Commands() {
		all = append(all, leaves(sub)...)
	}

	return all
}

var (
	quoted      = regexp.MustCompile(`'[^']*'|"[^"]*"`)
	exampleCall = regexp.MustCompile(`\bbcm ([^|#<>;&)\n]*)`)
	longFlag    = regexp.MustCompile(` --([a-z0-9-]+)`)
)

// Each command of the short help shows how it is called, and no example has a flag that doesn't exist.
func TestExamples(t *testing.T) {
	root := newRoot()
	for _, top := range root.Commands() {
		for _, cmd := range leaves(top) {
			isShown := false
			for _, call := range exampleCall.FindAllString(quoted.ReplaceAllString(cmd.Example, "x"), -1) {
				called := commandOf(root, call)
				isShown = isShown || called == cmd

				for _, flag := range longFlag.FindAllStringSubmatch(call, -1) {
					if called.Flag(flag[1]) == nil && flag[1] != "help" {
						t.Errorf("%s: there is no flag --%s", call, flag[1])
					}
				}
			}

			if !isShown && summaryOf(top) != "" {
				t.Errorf("%s has no example", cmd.CommandPath())
			}
		}
	}
}

// A removed name is an unknown command like any other.
func TestRemovedNamesAreUnknown(t *testing.T) {
	for _, line := range []string{
		"bucket list", "repository list", "sync status", "backup find x", "operator balance", "node space x",
		"node check x", "node start x y", "tonight", "client list --q x",
	} {
		root := newRoot()
		root.SetArgs(strings.Fields(line))

		if err := root.ExecuteContext(t.Context()); exitCode(err) != usage.ExitUsage {
			t.Errorf("bcm %s: got %v, want a usage error", line, err)
		}
	}
}
