package usage

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Args checks the number of arguments against their names. The last name may end in "..."
// for one or more, and be in brackets if it is optional.
func Args(names ...string) cobra.PositionalArgs {
	minArgs, maxArgs := len(names), len(names)
	if n := len(names); n > 0 {
		if strings.HasPrefix(names[n-1], "[") {
			minArgs--
		}
		if strings.Contains(names[n-1], "...") {
			maxArgs = -1
		}
	}

	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < minArgs:
			return Errorf("%s needs %s\nUsage: %s", cmd.CommandPath(), names[len(args)], cmd.UseLine())
		case maxArgs >= 0 && len(args) > maxArgs:
			return Errorf("%s does not take %q\nUsage: %s", cmd.CommandPath(), args[maxArgs], cmd.UseLine())
		}

		if i := slices.Index(args, ""); i >= 0 {
			return Errorf("%s: %s must not be empty", cmd.CommandPath(), names[min(i, len(names)-1)])
		}

		return nil
	}
}

// RequireFlags returns an error if one of the flags is missing.
func RequireFlags(cmd *cobra.Command, flags ...string) error {
	for _, name := range flags {
		if !cmd.Flags().Changed(name) {
			return Errorf("%s needs --%s\nUsage: %s", cmd.CommandPath(), name, cmd.UseLine())
		}
	}

	return nil
}

// ExclusiveFlags returns an error if more than one of the flags is set.
func ExclusiveFlags(cmd *cobra.Command, flags ...string) error {
	first := ""
	for _, name := range flags {
		if !cmd.Flags().Changed(name) {
			continue
		}
		if first != "" {
			return Errorf("%s takes --%s or --%s, not both", cmd.CommandPath(), first, name)
		}

		first = name
	}

	return nil
}
