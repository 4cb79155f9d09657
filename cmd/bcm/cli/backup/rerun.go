package backup

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func backupRerun(a *command.App) *cobra.Command {
	var r command.Output
	var failed bool
	var since string
	cmd := &cobra.Command{
		Use:   "rerun [BACKUP]",
		Short: "Repeat a backup that failed, was cancelled or had warnings",
		Long: `Repeat a backup that failed, was cancelled or had warnings, as a new one. With --failed,
repeat the last backup of each task where it failed.`,
		Example: "  bcm backup rerun kq3…\n  bcm backup rerun --failed --since 24h",
		Args:    usage.Args("[BACKUP]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if failed == (len(args) == 1) {
				return usage.Errorf("%s needs a backup, or --failed\nUsage: %s", cmd.CommandPath(), cmd.UseLine())
			}
			if since != "" && !failed {
				return usage.Errorf("%s: --since needs --failed", cmd.CommandPath())
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}
			if !failed {
				return rerun(cmd, g, args[0], "", &r)
			}

			from, err := usage.PastTime(a.Now(), "since", cmp.Or(since, "24h"))
			if err != nil {
				return err
			}

			return rerunFailed(cmd, g, from, &r)
		},
	}

	cmd.Flags().BoolVar(&failed, "failed", false, "repeat the last backup of each task where it failed")
	command.FlagAliases(cmd, map[string]string{"from": "since"})
	cmd.Flags().StringVar(&since, "since", "",
		"with --failed: only backups since this time, given as a date, time or age (default 24h)")
	r.Flags(cmd)

	return cmd
}

// rerun repeats one backup. description names it in the message, and may be empty.
func rerun(cmd *cobra.Command, g *command.Grid, id, description string, r *command.Output) error {
	repeated, data, err := command.Decode[client.Backup](g.API.RerunBackup(cmd.Context(), id, nil))
	if err != nil {
		return err
	}
	if description == "" {
		description = "backup " + id
	}

	return r.Write(cmd, data, "%s is repeated as backup %s", description, repeated.Id)
}

// rerunFailed repeats the last backup of each task if it failed. It skips tasks that are
// already running, or were removed.
func rerunFailed(cmd *cobra.Command, g *command.Grid, from string, r *command.Output) error {
	rows, err := g.Rows(cmd.Context(), command.Query(command.API.ListBackups, &client.ListBackupsParams{
		Status: &[]string{string(fsm.Failed)},
		From:   &[]string{from},
		Sort:   new("-created_at"),
	}), 0)
	if err != nil {
		return err
	}

	seen := make(map[string]bool)
	repeated := 0
	for _, row := range rows.Items {
		var b client.Backup
		if err := command.Unmarshal(row, &b); err != nil {
			return err
		}

		task := b.Origin + "/" + b.Task
		if needsFull(b) {
			task += "/full"
		}
		if b.Task == "" || seen[task] {
			continue
		}

		seen[task] = true
		newer, err := hasNewerBackup(cmd.Context(), g, b)
		if err == nil && !newer {
			err = rerun(cmd, g, b.Id, "task "+b.Task, r)
		}

		switch code := fsm.CodeOf(err); {
		case code == fsm.Conflict || code == fsm.NotFound:
			fmt.Fprintf(cmd.ErrOrStderr(), "task %s: %v\n", b.Task, err)
		case err != nil:
			return err
		case !newer:
			repeated++
		}
	}

	if repeated == 0 && !r.JSON && !r.Quiet {
		fmt.Fprintln(cmd.OutOrStdout(), "there is nothing to repeat: no task's last backup failed")
	}

	return nil
}

// needsFull reports whether only a full backup can take the place of a failed one. The grid's own each restore alone.
func needsFull(failed client.Backup) bool {
	return failed.Level == string(fsm.Full) && failed.Origin != fsm.OriginCluster
}

// hasNewerBackup reports whether a later backup of its task has taken the place of a failed one.
func hasNewerBackup(ctx context.Context, g *command.Grid, failed client.Backup) (bool, error) {
	after := failed.CreatedAt.Add(time.Second).UTC().Format(time.RFC3339)
	query := &client.ListBackupsParams{Task: &[]string{failed.Task}, From: &[]string{after}}
	rows, err := g.Rows(ctx, command.Query(command.API.ListBackups, query), 0)
	if err != nil {
		return false, err
	}

	for _, row := range rows.Items {
		var b client.Backup
		if err := command.Unmarshal(row, &b); err != nil {
			return false, err
		}

		hasLevel := !needsFull(failed) || b.Level == failed.Level
		if b.Origin == failed.Origin && hasLevel && b.Status != string(fsm.Cancelled) {
			return true, nil
		}
	}

	return false, nil
}
