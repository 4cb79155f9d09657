package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func storageBalance(a *command.App) *cobra.Command {
	b := balancing{app: a}
	cmd := &cobra.Command{
		Use:   "balance",
		Short: "Even out the data and the traffic of the storages",
		Long: `Show the share of each storage and the moves that would even them out, and start these moves.
A share of 100 % is even. Data stays at its site and within its client's placement, and buckets
take no part. Moves give way to backups and restores. A storage drops its copy only when the new
one is complete.

The leader does this by itself when the storages are clearly uneven. To prevent that, and to stop
the present moves, run: bcm settings set --auto-balance=false`,
		Example: "  bcm storage balance --dry-run\n  bcm storage balance --yes --wait",
		Args:    usage.Args(),
		RunE:    func(cmd *cobra.Command, _ []string) error { return b.run(cmd) },
	}

	cmd.Flags().BoolVar(&b.dryRun, "dry-run", false, "only show the shares and the moves")
	cmd.Flags().BoolVarP(&b.yes, "yes", "y", false, "don't ask for confirmation")
	cmd.Flags().BoolVarP(&b.wait, "wait", "w", false, "wait for the moves; exits with 3 if some were given up")
	b.output.Flags(cmd)
	return cmd
}

// balancing is a run of that command.
type balancing struct {
	app               *command.App
	output            command.Output
	dryRun, yes, wait bool

	client.Balance // the last answer
	data           []byte
}

func (b *balancing) keep(answer client.Balance, data []byte, err error) error {
	b.Balance, b.data = answer, data
	return err
}

func (b *balancing) run(cmd *cobra.Command) error {
	if err := usage.ExclusiveFlags(cmd, "dry-run", "wait"); err != nil {
		return err
	}

	ctx, api := cmd.Context(), b.app.API()
	if err := b.keep(command.Decode[client.Balance](api.GetBalance(ctx, nil))); err != nil {
		return err
	}
	if err := b.printPlan(cmd); err != nil {
		return err
	}

	switch {
	case b.Proposed.Count > 0 && b.dryRun:
		return b.output.Write(cmd, b.data, "would start %s; after all moves, %s", movesText(b.Proposed), b.Gain)
	case b.Proposed.Count > 0:
		err := b.app.Confirm(cmd, b.yes, "start %s; after all moves, %s", movesText(b.Proposed), b.Gain)
		if err != nil {
			return err
		}
		if err := b.keep(command.Decode[client.Balance](api.StartBalance(ctx, nil))); err != nil {
			return err
		}
	case b.Open.Count == 0:
		return b.output.Write(cmd, b.data, "nothing to move: the storages are as even as sites, placements, "+
			"free space and the sizes of the repositories allow")
	}

	if b.wait {
		return b.await(cmd)
	}
	return b.output.Write(cmd, b.data, "%s to go; then %s", movesText(b.Open), b.Gain)
}

func movesText(t client.MoveTotal) string {
	return fmt.Sprintf("%s (%s)", format.Plural(t.Count, "move"), format.Size(t.Bytes))
}

func (b *balancing) await(cmd *cobra.Command) error {
	givenUp, shown := b.GivenUp, ""
	err := b.app.Poll(cmd.Context(), cmd.ErrOrStderr(), func() (bool, error) {
		err := b.keep(command.Decode[client.Balance](b.app.API().GetBalance(cmd.Context(), nil)))
		text := movesText(b.Open) + " to go"
		if i := slices.IndexFunc(b.Moves, func(m client.Move) bool { return m.Detail != "" }); i >= 0 {
			text += fmt.Sprintf("; %s is %s: %s", b.Moves[i].Repository, b.Moves[i].Status, b.Moves[i].Detail)
		}
		if b.Open.Count > 0 && text != shown && !b.output.Quiet {
			shown = text
			fmt.Fprintln(cmd.ErrOrStderr(), format.Line(text))
		}

		return err == nil && b.Open.Count == 0, err
	})
	if err != nil {
		return err
	}
	if n := b.GivenUp - givenUp; n > 0 {
		return usage.Unmetf("%s did not finish; see why with: bcm audit list --action repository.move",
			format.Plural(n, "move"))
	}

	return b.output.Write(cmd, b.data, "all moves are done; the old copies are deleted after storage.keep_deleted")
}

func (b *balancing) printPlan(cmd *cobra.Command) error {
	if b.output.JSON || b.output.Quiet || len(b.Storages) == 0 {
		return nil
	}

	type share = client.StorageShare
	err := command.Table(b.app, cmd, []format.Column[share]{
		{Title: "storage", Cell: func(s share) string { return s.Name }},
		{Title: "site", Cell: func(s share) string { return s.Site }},
		{Title: "data", Cell: func(s share) string { return format.Size(s.Bytes) }, AlignRight: true},
		{Title: "share", Cell: func(s share) string { return shareText(s.DataShare, s.DataShareAfter) }},
		{Title: "daily traffic", Cell: func(s share) string { return format.Size(s.DailyTraffic) }, AlignRight: true},
		{Title: "share", Cell: func(s share) string { return shareText(s.TrafficShare, s.TrafficShareAfter) }},
	}, b.Storages)
	fmt.Fprintln(cmd.OutOrStdout())
	if err != nil || len(b.Moves) == 0 {
		return err
	}

	defer fmt.Fprintln(cmd.OutOrStdout())
	return command.Table(b.app, cmd, []format.Column[client.Move]{
		{Title: "repository", Cell: func(m client.Move) string { return m.Repository }},
		{Title: "from", Cell: func(m client.Move) string { return m.From }},
		{Title: "to", Cell: func(m client.Move) string { return m.To }},
		{Title: "size", Cell: func(m client.Move) string { return format.Size(m.Bytes) }, AlignRight: true},
		{Title: "status", Cell: func(m client.Move) string { return strings.TrimSuffix(m.Status+": "+m.Detail, ": ") }},
	}, b.Moves)
}

func shareText(now, after int64) string {
	if now == after {
		return fmt.Sprint(now, " %")
	}
	return fmt.Sprint(now, " %, then ", after, " %")
}
