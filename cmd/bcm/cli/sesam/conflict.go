package sesam

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// syncConflicts returns "server sync conflicts", which exits with 3 if there are any, so that
// scripts can test for them.
func syncConflicts(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "conflicts",
		Short: "Show conflicts between the cluster and servers; exits with 3 if there are any",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, data, err := command.Decode[client.Conflicts](a.API().ListConflicts(cmd.Context(), nil))
			if err != nil {
				return err
			}

			if asJSON {
				err = format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			} else {
				writeConflicts(a, cmd, all)
			}

			if err == nil && all.Total > 0 {
				return usage.Unmetf("%s to resolve; "+
					"use: bcm server sync resolve KIND NAME DECISION, first with --dry-run",
					format.Plural(int(all.Total), "conflict"))
			}

			return err
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

// writeConflicts prints equal conflicts once, with a line for each origin.
func writeConflicts(a *command.App, cmd *cobra.Command, all client.Conflicts) {
	out := cmd.OutOrStdout()
	if all.Total == 0 {
		fmt.Fprintln(out, "there are no conflicts")
	}

	for _, equal := range format.Grouped(all.Items, func(c client.Conflict) string { return conflictText(a, c, "") }) {
		names := format.Names(equal, func(c client.Conflict) string { return c.Name })
		fmt.Fprint(out, conflictText(a, equal[0], names))
	}
}

func conflictText(a *command.App, c client.Conflict, names string) string {
	out := &strings.Builder{}
	printLine(out, "%s %s (%s)", c.Kind, names, strings.Join(c.Fields, ", "))

	for _, s := range c.Sides {
		text := objectVersionText(c.Kind, s.Facts)
		if format.Value(s.Held) == "unseen" {
			text = "unknown"
		}

		isOnlyNamesake := format.Value(s.Held) == "unlinked" // nobody has changed it against the cluster
		if s.Origin != "cluster" && s.Facts != nil && !isOnlyNamesake {
			text += "; " + changedText(a, s.ChangedAt, s.ChangedBy)
		}

		fmt.Fprintf(out, "  %-16s %s\n", format.Line(s.Origin), format.Line(text))
	}

	writeDecisions(out, c)
	return out.String()
}

// objectVersionText describes an object as one origin has it.
func objectVersionText(kind string, f *client.SyncFact) string {
	if f == nil {
		return "does not have it"
	}

	var parts []string
	if kind != "acl" {
		parts = append(parts, format.Enabled(f.Enabled))
	}

	attributes := []struct{ name, text string }{
		{"groups", strings.Join(f.Groups, " ")},
		{"roles", strings.Join(format.Value(f.Roles), " ")},
		{"rights", strings.Join(f.Rights, ", ")},
		{"comment", f.Comment},
	}

	for _, p := range attributes {
		if p.text != "" {
			parts = append(parts, p.name+": "+p.text)
		}
	}

	if d := f.Directory; d != nil {
		parts = append(parts, fmt.Sprintf("%s %s, domain: %s, users: %s, base: %s, manager: %s, rank %d",
			d.Type, d.Url, d.Domain, d.UserBase, d.Base, d.Manager, d.Rank))
	}

	return strings.Join(parts, "; ")
}

// writeDecisions prints why a conflict waits, and the flags that resolve it.
func writeDecisions(w io.Writer, c client.Conflict) {
	var reasons, flags []string
	for _, s := range c.Sides {
		if s.Reason != nil && !slices.Contains(reasons, *s.Reason) {
			reasons = append(reasons, *s.Reason)
			fmt.Fprintf(w, "  %-16s %s\n", "reason:", format.Line(*s.Reason))
		}
		for _, decision := range format.Value(s.Decisions) {
			flags = append(flags, "--"+decision+" "+s.Origin)
		}
	}

	if len(flags) > 0 {
		fmt.Fprintf(w, "  %-16s %s\n", "decisions:", format.Line(strings.Join(flags, " | ")))
	}
}
