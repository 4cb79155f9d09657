package sesam

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// syncCommand returns "bcm server sync".
func syncCommand(a *command.App) *cobra.Command {
	return usage.Group("sync", "Keep SEP sesam servers in sync with the cluster", syncStatus(a),
		syncDiff(a), syncRun(a),
		syncConflicts(a), syncResolve(a))
}

// syncStatus returns "server sync status", which exits with 3 if a managed server is not in sync,
// so that scripts can test for it.
func syncStatus(a *command.App) *cobra.Command {
	var filter client.ListSyncParams
	var status *cobra.Command
	status = command.List(a, command.Listing[client.SyncState]{
		Noun:    "servers",
		Use:     "status",
		Short:   "List the servers with their sync status; exits with 3 if a managed one is not in sync",
		Request: command.Query(command.API.ListSync, &filter),
		Columns: syncColumns,
		ID:      func(s client.SyncState) string { return s.Id },
		Filters: []command.Filter{
			command.TextFilter(&filter.ClusterMode, "cluster_mode", "filter by mode", "standalone", "managed"),
		},
		CheckState: func(all []client.SyncState) error {
			var behind []string
			for _, s := range all {
				harmless := s.Status == "disabled" && s.MissedWithdrawals == nil
				if s.ClusterMode == "managed" && s.Status != "in-step" && !harmless {
					behind = append(behind, s.Node+" ("+statusText(a, status, s)+")")
				}
			}

			if len(behind) > 0 {
				return usage.Unmetf("not in sync: %s", strings.Join(behind, ", "))
			}

			return nil
		},
	})

	return status
}

// statusText returns the status of a server, with the withdrawals or passwords that it lacks.
func statusText(a *command.App, cmd *cobra.Command, s client.SyncState) string {
	if s.MissedWithdrawals != nil {
		return s.Status + ", " + cmp.Or(missedText(a, cmd, s.Id), "has missed withdrawals")
	}
	if s.Status == "partial" {
		return s.Status + ", " + unsyncedText(s.Unsynced)
	}
	if s.Status == "drift" {
		return `drift, see "bcm server sync conflicts"`
	}
	if s.Status != "waiting" {
		return s.Status
	}

	d, _, err := command.Decode[client.SyncDiff](a.API().GetSyncDiff(cmd.Context(), s.Id, nil))
	if err != nil || d.MissingPasswords == nil { // the caller may not see users
		return "waiting for passwords"
	}

	return missingPasswordsText(d)
}

// unsyncedText names the things that a server can't get, or returns "".
func unsyncedText(unsynced *[]string) string {
	if unsynced == nil {
		return ""
	}
	return strings.Join(*unsynced, ", ") + " are not synchronised"
}

func missingPasswordsText(d client.SyncDiff) string {
	return "passwords are missing until their users log in to bcm, or they are set again: " +
		strings.Join(format.Value(d.MissingPasswords), ", ")
}

func syncColumns(a *command.App) []format.Column[client.SyncState] {
	return []format.Column[client.SyncState]{
		{Title: "server", Cell: func(s client.SyncState) string { return s.Node }},
		{
			Title:    "mode",
			Cell:     func(s client.SyncState) string { return s.ClusterMode },
			IsStatus: true,
		},
		{
			Title:    "status",
			Cell:     func(s client.SyncState) string { return s.Status },
			IsStatus: true,
		},
		{
			Title:      "wanted revision",
			Cell:       func(s client.SyncState) string { return format.Count(s.WantedRevision) },
			AlignRight: true,
		},
		{
			Title:      "revision",
			Cell:       func(s client.SyncState) string { return format.Count(s.ReachedRevision) },
			AlignRight: true,
		},
		{
			Title:      "differences",
			Cell:       func(s client.SyncState) string { return format.Count(s.Drift) },
			AlignRight: true,
		},
		{
			Title:      "missing passwords",
			Cell:       func(s client.SyncState) string { return format.Count(s.WaitingPasswords) },
			AlignRight: true,
		},
		{Title: "last in sync", Cell: func(s client.SyncState) string { return a.Ago(format.Value(s.ReachedAt)) }},
		{Title: "error", Cell: func(s client.SyncState) string { return s.Error }},
		{
			Title:      "namesakes",
			Cell:       func(s client.SyncState) string { return format.Count(format.Value(s.Namesakes)) },
			AlignRight: true,
		},
	}
}

func syncDiff(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "diff SERVER",
		Short: "Show how a server differs from the cluster, or would change if managed",
		Args:  usage.Args("SERVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, data, err := command.Decode[client.SyncDiff](a.API().GetSyncDiff(cmd.Context(), args[0], nil))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			return writeDiff(a, cmd.OutOrStdout(), d)
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func syncRun(a *command.App) *cobra.Command {
	var dry, yes, asJSON bool
	cmd := &cobra.Command{
		Use:   "run [SERVER...]",
		Short: "Sync managed servers now, including differences that the drift policy only reports",
		Long: `Sync managed servers now, including differences that the drift policy only reports.
If somebody would lose access, the command shows who and asks; a script then needs --yes.`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if !dry && !yes {
				if err := confirmSync(a, cmd, args); err != nil {
					return err
				}
			}

			body := client.SyncInput{Nodes: &args, DryRun: &dry}
			answer, data, err := command.Decode[client.SyncAnswer](a.API().RunSync(cmd.Context(), nil, body))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			for _, d := range answer.Diffs {
				if len(answer.Diffs) > 1 && len(d.Steps) > 0 {
					printLine(cmd.OutOrStdout(), "%s:", d.Node)
				}
				if err := writeDiff(a, cmd.OutOrStdout(), d); err != nil {
					return err
				}
			}

			return nil
		},
	}

	cmd.Flags().BoolVar(&dry, "dry-run", false, "show what would change without doing it")
	command.YesFlag(cmd, &yes)
	command.JSONFlag(cmd, &asJSON)
	return cmd
}

// confirmSync asks for confirmation if a sync of the servers would take access away from anybody.
func confirmSync(a *command.App, cmd *cobra.Command, servers []string) error {
	trial := client.SyncInput{Nodes: &servers, DryRun: new(true)}
	answer, _, err := command.Decode[client.SyncAnswer](a.API().RunSync(cmd.Context(), nil, trial))
	if err != nil {
		return err
	}

	var people []client.AccessChange
	for _, d := range answer.Diffs {
		if d.ClusterMode == string(fsm.Managed) { // the sync itself rejects a standalone server
			people = append(people, format.Value(d.People)...)
		}
	}

	if !hasLosses(people) {
		return nil
	}
	if err := format.AccessChanges(cmd.ErrOrStderr(), people); err != nil {
		return err
	}

	return a.Confirm(cmd, false, "take away the access listed under LOSSES")
}

// hasLosses reports whether anybody loses access.
func hasLosses(people []client.AccessChange) bool {
	return slices.ContainsFunc(people, func(p client.AccessChange) bool { return len(p.Losses) > 0 })
}
