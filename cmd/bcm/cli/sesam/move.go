package sesam

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm/sesamclient"
)

// MoveFlags are the flags of the commands that move clients to another server.
type MoveFlags struct {
	command.PlanFlags
	Wait    bool
	Timeout time.Duration
	pools   []string
	choices []string
}

// Add adds the flags. until completes "wait until".
func (f *MoveFlags) Add(cmd *cobra.Command, until string) {
	f.PlanFlags.Add(cmd)
	cmd.Flags().StringSliceVar(&f.pools, "pool", nil,
		"media pool on the new server: OLD=NEW, or NEW for all that it lacks; may be repeated")
	cmd.Flags().StringArrayVar(&f.choices, "choose", nil,
		"answer to an obstacle, as --dry-run offers it; may be repeated")
	cmd.Flags().BoolVar(&f.Wait, "wait", false, "wait until "+until)
	usage.DurationFlag(cmd.Flags(), &f.Timeout, "timeout", 0,
		"with --wait: exit with 3 after this time; the work goes on")
}

// Check returns an error if flags lack the one that they need. trigger is the flag that makes the command move clients.
func (f *MoveFlags) Check(cmd *cobra.Command, trigger string, moves bool, others ...string) error {
	for _, flag := range append(others, "pool", "choose", "dry-run") {
		if cmd.Flags().Changed(flag) && !moves {
			return usage.Errorf("%s: --%s needs --%s", cmd.CommandPath(), flag, trigger)
		}
	}

	if cmd.Flags().Changed("timeout") && (f.Timeout <= 0 || !f.Wait) {
		return usage.Errorf("--timeout needs --wait, and a time such as 90s or 2h")
	}

	return nil
}

func (f *MoveFlags) parsePools() (*map[string]string, error) {
	pools := make(map[string]string)
	for _, text := range f.pools {
		old, pool, isPair := strings.Cut(text, "=")
		if !isPair {
			old, pool = sesamclient.OtherPools, text
		}
		if old == "" || pool == "" || pools[old] != "" {
			return nil, usage.Errorf("--pool %q: give OLD=NEW once for each old pool, or one NEW for all others", text)
		}

		pools[old] = pool
	}

	return &pools, nil
}

// Move shows the plan of a move, asks, starts it, and may wait for it. It exits with 3 if a client stays.
func (f *MoveFlags) Move(a *command.App, cmd *cobra.Command, in client.MoveInput, o command.Output) (err error) {
	if in.Pools, err = f.parsePools(); err != nil {
		return err
	}

	in.Choices = command.Given(cmd, "choose", f.choices)
	in.DryRun = new(true)
	plan, data, err := command.Decode[client.MovePlan](a.API().MoveClients(cmd.Context(), nil, in))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if o.JSON || o.Quiet {
		out = cmd.ErrOrStderr()
	}
	if err := writePlan(out, plan); err != nil {
		return err
	}

	n := len(movable(plan))
	if !f.DryRun && (n > 0 || len(plan.Clients) == 0) {
		if err := a.Confirm(cmd, f.Yes || n == 0, "move %s to %s", format.Plural(n, "client"), plan.To); err != nil {
			return err
		}

		in.DryRun = nil
		plan, data, err = command.Decode[client.MovePlan](a.API().MoveClients(cmd.Context(), nil, in))
		if err != nil {
			return err
		}

		err = f.follow(a, cmd, out, plan, format.Value(in.From))
	}

	if o.JSON {
		err = cmp.Or(err, format.JSON(cmd.OutOrStdout(), json.RawMessage(data)))
	}
	if n := len(plan.Clients) - len(movable(plan)); n > 0 {
		err = cmp.Or(err, usage.Unmetf("%s can't move to %s", format.Plural(n, "client"), plan.To))
	}

	return err
}

func movable(plan client.MovePlan) []client.PlannedMove {
	return slices.DeleteFunc(slices.Clone(plan.Clients), func(c client.PlannedMove) bool { return len(c.Blockers) > 0 })
}

func writePlan(w io.Writer, plan client.MovePlan) error {
	moving := movable(plan)
	if len(moving) > 0 {
		err := format.Table(w, false, []format.Column[client.PlannedMove]{
			{Title: "client", Cell: func(c client.PlannedMove) string { return c.Client }},
			{Title: "from", Cell: func(c client.PlannedMove) string { return c.From }},
			{Title: "to", Cell: func(client.PlannedMove) string { return plan.To }},
			{Title: "full backups", Cell: fullBackupsText},
		}, moving)
		if err != nil {
			return err
		}

		fmt.Fprintln(w)
	}

	writeFindings(w, "Can't move", plan.Clients, func(c client.PlannedMove) []string { return c.Blockers })
	writeFindings(w, "To move anyway, add", plan.Clients, choiceTexts)
	writeFindings(w, "May gain access", moving, func(c client.PlannedMove) []string { return c.Gains })
	writeFindings(w, "Note", moving, func(c client.PlannedMove) []string { return slices.Concat(c.Notes, plan.Notes) })
	writeFindings(w, "Run this on the client's host before the backup", moving, func(c client.PlannedMove) []string {
		if fullBackupsText(c) == "" {
			return nil
		}
		return []string{plan.HostCommand}
	})

	return nil
}

func choiceTexts(c client.PlannedMove) (texts []string) {
	for _, choice := range format.Value(c.Choices) {
		texts = append(texts, "--choose "+advice.Quote(choice.Name)+" ("+choice.Effect+")")
	}
	return texts
}

func fullBackupsText(c client.PlannedMove) string {
	var all []string
	for _, task := range c.Tasks {
		if !task.BackedUp {
			all = append(all, cmp.Or(format.Value(task.NewName), task.Name)+" to "+task.Pool)
		}
	}

	return strings.Join(all, ", ")
}

// writeFindings prints each text once, with the clients that it concerns.
func writeFindings(w io.Writer, title string, all []client.PlannedMove, textsOf func(client.PlannedMove) []string) {
	var texts []string
	clients := make(map[string][]string)
	for _, c := range all {
		for _, text := range textsOf(c) {
			clients[text] = append(clients[text], c.Client)
			if len(clients[text]) == 1 {
				texts = append(texts, text)
			}
		}
	}

	if len(texts) == 0 {
		return
	}

	fmt.Fprintln(w, title+":")
	for _, text := range texts {
		if len(clients[text]) < len(all) {
			text = strings.Join(clients[text], ", ") + ": " + text
		}
		fmt.Fprintln(w, "  "+format.Line(text))
	}
}
