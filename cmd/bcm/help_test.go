package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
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

func nameOf(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "bcm ") }

// Each command of the short help shows how it is called, and no example has a flag that doesn't exist.
func TestExamples(t *testing.T) {
	root := newRoot()
	for _, top := range root.Commands() {
		for _, cmd := range leaves(top) {
			isShown := false
			for _, call := range exampleCall.FindAllString(quoted.ReplaceAllString(cmd.Example, "x"), -1) {
				called := commandOf(root, call)
				isShown = isShown || called == cmd || slices.Contains(newNames[nameOf(cmd)], nameOf(called))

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

// newNames has the commands that have a second name, by their first one.
var newNames = map[string][]string{
	"backup find":      {"find"},
	"bucket":           {"storage bucket"},
	"repository":       {"storage repository"},
	"sync":             {"server sync"},
	"operator balance": {"storage balance"},
	"node list":        {"storage list", "server list"},
	"node show":        {"storage show", "server show"},
	"node drain":       {"storage drain", "server drain"},
	"node remove":      {"storage remove", "server remove"},
	"node space":       {"storage space"},
	"node reclaim":     {"storage reclaim"},
	"node limit":       {"storage limit"},
	"node mode":        {"server mode"},
	"node check":       {"server check"},
	"node enable":      {"server enable"},
	"node disable":     {"server disable"},
	"node objects":     {"server objects"},
	"node account":     {"server account"},
	"node entrances":   {"server entrances"},
	"node start":       {"server run"},
}

// flagsOf returns the flags of the commands at or below cmd, with their defaults. The role is part of some names.
func flagsOf(cmd *cobra.Command) (all []string) {
	for _, leaf := range leaves(cmd) {
		add := func(f *pflag.Flag) {
			if f.Name != "role" {
				all = append(all, strings.TrimPrefix(nameOf(leaf), nameOf(cmd))+" --"+f.Name+"="+f.DefValue)
			}
		}

		leaf.LocalFlags().VisitAll(add)
		leaf.InheritedFlags().VisitAll(add)
	}

	slices.Sort(all)
	return all
}

func TestBothNamesHaveTheSameFlags(t *testing.T) {
	root := newRoot()
	for first, names := range newNames {
		for _, name := range names {
			cmd := commandOf(root, name)
			got, want := flagsOf(cmd), flagsOf(commandOf(root, first))
			if nameOf(cmd) != name || !slices.Equal(got, want) {
				t.Errorf("bcm %s has the flags\n%v\nwant those of bcm %s\n%v", name, got, first, want)
			}
		}
	}
}
