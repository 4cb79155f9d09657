package usage

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/internal/spelling"
)

// Group returns a command that only has subcommands.
func Group(use, short string, subcommands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short}
	RequireSubcommand(cmd)
	cmd.AddCommand(subcommands...)
	return cmd
}

// RequireSubcommand configures a command that only has subcommands. On its own, or with an
// unknown subcommand, it returns an error that lists those that exist. For an unknown
// subcommand or flag, the error also suggests the nearest name.
func RequireSubcommand(cmd *cobra.Command) {
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = missingSubcommand
	cmd.SetFlagErrorFunc(flagError)
}

func missingSubcommand(cmd *cobra.Command, args []string) error {
	var names, main []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
		if c.IsAvailableCommand() && !IsAdvanced(c) {
			main = append(main, c.Name())
		}
	}

	if len(main) < len(names) {
		main = append(main, "and more")
	}

	what := "subcommand"
	if !cmd.HasParent() {
		what = "command"
	}

	known := "\nAvailable: " + strings.Join(main, ", ") + ". See: " + cmd.CommandPath() + " --help"
	if len(args) == 0 {
		return Errorf("%s needs a %s%s", cmd.CommandPath(), what, known)
	}

	hint := DidYouMean(args[0], names, "")
	if found := commandsFor(cmd, args[0]); len(found) > 0 {
		hint = "; did you mean " + strings.Join(found[:min(len(found), 3)], " or ") + "?"
	}

	return Errorf("%s has no %s %q%s%s", cmd.CommandPath(), what, args[0], hint, known)
}

// otherWords has our words by those that other programs use.
var otherWords = map[string]string{
	"delete": "remove", "del": "remove", "rm": "remove", "ls": "list", "get": "show", "describe": "show",
	"edit": "update", "change": "update", "search": "find", "recover": "restore", "start": "run", "stop": "cancel",
	"move": "assign", "enrol": "enroll", "snapshot": "backup", "snapshots": "backup", "disk": "storage",
	"init": "setup", "install": "setup",
}

// commandsFor returns the commands below a parent whose name is a word, or means the same. The nearest ones win.
func commandsFor(parent *cobra.Command, word string) (found []string) {
	for level := parent.Commands(); len(level) > 0 && len(found) == 0; {
		var below []*cobra.Command
		for _, c := range level {
			if c.IsAvailableCommand() && (c.Name() == word || c.Name() == otherWords[word]) {
				found = append(found, c.CommandPath())
			}
			below = append(below, c.Commands()...)
		}

		level = below
	}

	return found
}

// flagError returns a usage error for an invalid flag, with the nearest name that exists.
// If the subcommand before the flag doesn't exist, it reports that instead.
func flagError(cmd *cobra.Command, err error) error {
	words := cmd.Flags().Args()
	if cmd.HasSubCommands() && len(words) > 0 {
		return missingSubcommand(cmd, words)
	}

	hint := ""
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				known = append(known, f.Name)
			}
		})

		hint = DidYouMean(unknown.GetSpecifiedName(), known, "--")
	}

	return Errorf("%v%s\nSee: %s --help", err, hint, cmd.CommandPath())
}

// DidYouMean suggests the known word nearest to the given one, or returns "" if none is
// near.
func DidYouMean(given string, known []string, prefix string) string {
	best, bestDistance := "", max(2, len(given)/3)+1
	for _, k := range known {
		d := spelling.Distance(given, k)
		if strings.HasPrefix(k, given) {
			d = min(d, 1)
		}
		if d < bestDistance {
			best, bestDistance = k, d
		}
	}

	if best == "" {
		return ""
	}

	return "; did you mean " + prefix + best + "?"
}
