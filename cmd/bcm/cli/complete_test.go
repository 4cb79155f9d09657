package cli_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/cmd/bcm/cli"
	"bcm/cmd/bcm/cli/clitest"
)

// unlisted are the words of usage lines that name nothing the cluster can list: new names,
// files, and the like.
var unlisted = []string{
	"NAME", "FILE", "DIR", "PATH", "KIND", "TYPE", "HOST", "HOST:PORT", "RIGHT", "OBJECT", "SNAPSHOT", "BACKUPS",
}

// Every argument that names an object is completed. If this fails for a new command, its
// usage line has a word that the table in command/complete.go lacks.
func TestArgumentsAreCompleted(t *testing.T) {
	w := withOneObject(t)
	forEachLeaf(cli.Commands(w.App()), func(cmd *cobra.Command) {
		path := strings.Fields(cmd.CommandPath())
		for i, word := range strings.Fields(cmd.Use)[1:] {
			if strings.HasPrefix(word, "-") {
				break // the flags follow
			}
			if name := strings.Trim(word, "[]."); slices.Contains(unlisted, name) {
				continue
			}

			args := slices.Concat(path, slices.Repeat([]string{"x"}, i), []string{""})
			if got := suggestions(w, args); len(got) == 0 {
				t.Errorf("bcm %s does not complete %s", cmd.CommandPath(), word)
			}
		}
	})
}

// Every flag is completed if its name, or the first words of its description, name an object.
func TestFlagsAreCompleted(t *testing.T) {
	w := withOneObject(t)
	nouns := []string{
		"user", "group", "client", "task", "schedule", "repository", "node", "storage", "server",
		"manager", "backup manager", "backup",
	}

	accounts := []string{
		"node add --user",
		"server check --user",
		"node update --user",
		"server account --user",
		"server add --user",
		"server check --user",
		"server update --user",
		"server account --user",
		"provider test --user",
		"credential create --manager",
		"credential update --manager",
	}

	forEachLeaf(cli.Commands(w.App()), func(cmd *cobra.Command) {
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			names := slices.ContainsFunc(nouns, func(noun string) bool {
				return f.Name == noun ||
					strings.HasPrefix(f.Usage, noun+" to ") ||
					strings.HasPrefix(f.Usage, noun+" that ") ||
					strings.HasPrefix(f.Usage, noun+" with ") ||
					strings.HasPrefix(f.Usage, "ID or name of the "+noun)
			})

			flag := cmd.CommandPath() + " --" + f.Name
			takesName := names && f.Value.Type() != "bool"
			if !takesName || slices.Contains(accounts, flag) {
				return
			}
			if got := suggestions(w, append(strings.Fields(flag), "")); len(got) == 0 {
				t.Errorf("bcm %s is not completed: %s", flag, f.Usage)
			}
		})
	})
}

// withOneObject returns a test environment where every list has one object.
func withOneObject(t *testing.T) *clitest.Harness {
	w := clitest.New(t)
	w.Handler = http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(out, clitest.ListOf(`{"id":"1","name":"one"}`))
	})
	return w
}

// forEachLeaf calls do with each command that has no subcommands.
func forEachLeaf(all []*cobra.Command, do func(cmd *cobra.Command)) {
	for _, cmd := range all {
		if cmd.HasSubCommands() {
			forEachLeaf(cmd.Commands(), do)
		} else {
			do(cmd)
		}
	}
}

// suggestions returns what the shell offers after the arguments.
func suggestions(w *clitest.Harness, args []string) []string {
	lines := strings.Split(w.Run(append([]string{"__complete"}, args...)...).Out, "\n")
	return lines[:slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, ":") })]
}
