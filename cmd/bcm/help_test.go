package main

import (
	"slices"
	"strings"
	"testing"
)

func TestHelpGroupsNameAllCommands(t *testing.T) {
	want := []string{"completion", "version"}
	for _, g := range helpGroups {
		want = append(want, strings.Fields(g.commands)...)
	}

	var got []string
	for _, c := range newRoot().Commands() {
		if c.IsAvailableCommand() {
			got = append(got, c.Name())
		}
	}

	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got the commands\n%v\nwant those of the groups\n%v", got, want)
	}
}
