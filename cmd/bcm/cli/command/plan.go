package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// PlanFlags are the flags of a command that changes many objects.
type PlanFlags struct{ Yes, DryRun bool }

// Add adds --yes and --dry-run.
func (f *PlanFlags) Add(cmd *cobra.Command) {
	YesFlag(cmd, &f.Yes)
	cmd.Flags().BoolVar(&f.DryRun, "dry-run", false, "only show what would change")
}

// PlanRequest asks for a preview if digest is nil. Otherwise it makes the changes of that preview.
type PlanRequest func(dryRun *bool, digest *string) (Response, error)

// ApplyPlan shows what a request would change, asks, and makes exactly those changes.
func (a *App) ApplyPlan(cmd *cobra.Command, f PlanFlags, asJSON bool, send PlanRequest) error {
	plan, data, err := Decode[client.Plan](send(new(true), nil))
	if err != nil {
		return err
	}

	out, isFinal := cmd.OutOrStdout(), f.DryRun || len(plan.Changes) == 0
	if !asJSON {
		printChanges(out, plan.Changes)
	} else if !isFinal && !f.Yes {
		printChanges(cmd.ErrOrStderr(), plan.Changes)
	}

	for _, text := range format.Value(plan.Waiting) {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line("warning: "+text))
	}

	if !isFinal {
		if err := a.Confirm(cmd, f.Yes, "make %s", summarise(plan, " and delete ")); err != nil {
			return err
		}
		if plan, data, err = Decode[client.Plan](send(nil, &plan.Digest)); err != nil {
			return err
		}
	}

	if asJSON {
		err = format.JSON(out, json.RawMessage(data))
	} else {
		printOutcome(out, plan)
	}

	return cmp.Or(err, pendingApprovals(plan))
}

// summarise returns a text such as "22 changes and delete 26 backups", with the given words between the numbers.
func summarise(plan client.Plan, between string) string {
	var deletes []client.Deletion
	for _, c := range plan.Changes {
		deletes = append(deletes, format.Value(c.Deletes)...)
	}

	changes := format.Plural(len(plan.Changes), "change")
	if len(deletes) == 0 {
		return changes
	}

	return changes + between + deletedBackups(deletes, "")
}

var changeMarks = map[string]string{"create": "+", "update": "~", "remove": "-"}

func printChanges(w io.Writer, changes []client.ObjectChange) {
	for _, c := range changes {
		fmt.Fprintln(w, format.Line(changeMarks[c.Action]+" "+c.Kind+" "+c.Name))
		printRetention(w, c)

		for _, f := range c.Fields {
			if c.Retention != nil && strings.HasPrefix(f.Field, "retention.") {
				continue
			}

			value := cmp.Or(f.New, "(none)")
			if c.Action == "update" {
				value = cmp.Or(f.Old, "(none)") + " -> " + value
			}

			fmt.Fprintln(w, "    "+format.Line(f.Field+": "+value))
		}

		for _, consequence := range format.Value(c.Consequences) {
			fmt.Fprintln(w, "    ! "+format.Line(consequence))
		}

		if c.NeedsApproval != nil {
			fmt.Fprintln(w, "    needs the approval of another user: "+format.Line(*c.NeedsApproval))
		}
	}
}

// printRetention shows how a change affects the backups that are kept.
func printRetention(w io.Writer, c client.ObjectChange) {
	deletes := format.Value(c.Deletes)
	if c.Retention == nil {
		for _, d := range deletes {
			fmt.Fprintf(w, "    days begin in another time zone; deletes %s of task %s\n",
				deletedBackups([]client.Deletion{d}, ""), format.Line(d.Task))
		}
		return
	}

	line, when := "retention: "+c.Retention.Old+" -> "+c.Retention.New, " now"
	if c.NeedsApproval != nil {
		when = " once approved"
	}
	if len(deletes) > 0 {
		line += "; deletes " + deletedBackups(deletes, when)
	}

	fmt.Fprintln(w, "    "+format.Line(line))
}

func printOutcome(w io.Writer, plan client.Plan) {
	var deletes []client.Deletion
	made := 0
	for _, c := range plan.Changes {
		if c.Approval == nil {
			made++
			deletes = append(deletes, format.Value(c.Deletes)...)
		}
		if c.Key != nil {
			fmt.Fprintf(w, "check the messages to %s with the key %s, which is shown only once\n",
				format.Line(c.Name), format.Line(*c.Key))
		}
	}

	switch {
	case len(plan.Changes) == 0 && plan.Waiting != nil:
		fmt.Fprintln(w, "nothing to change yet")
	case len(plan.Changes) == 0:
		fmt.Fprintln(w, "nothing to change")
	case plan.Applied:
		fmt.Fprintln(w, format.Plural(made, "change"), "made")
		printDeletions(w, deletes)
	default:
		fmt.Fprintln(w, summarise(plan, " and the deletion of "), "planned; nothing was changed")
	}
}

// pendingApprovals returns an error if some changes wait for another user.
func pendingApprovals(plan client.Plan) error {
	var commands []string
	for _, c := range plan.Changes {
		if plan.Applied && c.Approval != nil {
			commands = append(commands, "\n  bcm approval grant "+advice.Quote(*c.Approval))
		}
	}

	if len(commands) == 0 {
		return nil
	}

	return usage.Unmetf("another user must approve %s:%s",
		format.Plural(len(commands), "change"), strings.Join(commands, ""))
}
