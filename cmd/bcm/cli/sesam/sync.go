package sesam

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func syncs(a *command.App) *cobra.Command {
	return usage.Group("sync", "Keep SEP sesam servers in sync with the cluster", syncStatus(a),
		syncDiff(a), syncRun(a),
		syncConflicts(a), syncResolve(a))
}

// syncStatus returns "sync status", which exits with 3 if a managed server is not in sync,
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
	if s.Status != "waiting" {
		return s.Status
	}

	d, _, err := command.Decode[client.SyncDiff](a.API(cmd).GetSyncDiff(cmd.Context(), s.Id, nil))
	if err != nil || d.MissingPasswords == nil { // the caller may not see users
		return "waiting for passwords"
	}

	return missingPasswordsText(d)
}

func missingPasswordsText(d client.SyncDiff) string {
	return "passwords are missing until they are set again: " + strings.Join(format.Value(d.MissingPasswords), ", ")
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
	}
}

func syncDiff(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "diff SERVER",
		Short: "Show how a server differs from the cluster, or would change if managed",
		Args:  usage.Args("SERVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, data, err := command.Decode[client.SyncDiff](a.API(cmd).GetSyncDiff(cmd.Context(), args[0], nil))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			writeDiff(a, cmd, d)
			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

// writeDiff prints the steps line by line.
func writeDiff(a *command.App, cmd *cobra.Command, d client.SyncDiff) {
	out := cmd.OutOrStdout()
	if d.Stale {
		fmt.Fprintf(out, "%s can't be reached; this is based on its last known state\n", format.Line(d.Node))
	}

	if d.MissingPasswords != nil {
		fmt.Fprintln(out, format.Line(d.Node+": "+missingPasswordsText(d)))
	} else if len(d.Steps) == 0 {
		fmt.Fprintf(out, "%s is in sync\n", format.Line(d.Node))
	}

	for _, s := range d.Steps {
		text := s.Do + " " + s.Kind + " " + s.Name
		if len(s.Fields) > 0 {
			text += " (" + strings.Join(s.Fields, ", ") + ")"
		}
		if s.Do != "create" {
			text += " " + changedText(a, s.ChangedAt, s.ChangedBy)
		}
		if s.Refused {
			text += " (rejected by the server)"
		}

		fmt.Fprintln(out, format.Line(text))
		if s.Do == "change" {
			fmt.Fprintf(out, "  server   %s\n  cluster  %s\n",
				format.Line(objectVersionText(s.Kind, s.Found)), format.Line(objectVersionText(s.Kind, s.Wanted)))
		}
	}

	if d.ClusterMode == "standalone" {
		text := format.Plural(len(d.Steps), "step") + " would be taken if " + format.Line(d.Node) + " were managed"
		if len(d.TakeOver) > 0 {
			text += "; with --take-over, " + format.Plural(len(d.TakeOver), "object") +
				" would be adopted by the cluster instead of disabled on the server"
		}

		fmt.Fprintln(out, text)
	}
}

// changedText describes when and by whom an object was changed on its server.
func changedText(a *command.App, at *time.Time, by *string) string {
	when := "at an unknown time"
	if at != nil {
		when = a.Ago(*at)
	}

	who := "by unknown"
	switch {
	case by == nil:
	case *by == fsm.OriginCluster:
		who = "by the cluster"
	default:
		who = "by " + *by
	}

	return "changed there " + when + " " + who
}

func syncRun(a *command.App) *cobra.Command {
	var dry, asJSON bool
	cmd := &cobra.Command{
		Use:   "run [SERVER...]",
		Short: "Sync managed servers now, including differences that the drift policy only reports",
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.SyncInput{Nodes: &args, DryRun: &dry}
			answer, data, err := command.Decode[client.SyncAnswer](a.API(cmd).RunSync(cmd.Context(), nil, body))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			for _, d := range answer.Diffs {
				writeDiff(a, cmd, d)
			}

			return nil
		},
	}

	cmd.Flags().BoolVar(&dry, "dry-run", false, "show what would change without doing it")
	command.JSONFlag(cmd, &asJSON)
	return cmd
}
