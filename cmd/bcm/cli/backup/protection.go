package backup

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// protectionCommands returns the commands that protect a backup from deletion.
func protectionCommands(a *command.App) []*cobra.Command {
	setter := func(use, short string, body client.BackupChange, done string) *cobra.Command {
		cmd := command.Act(a, command.Action{
			Use:     use + " BACKUP",
			Short:   short,
			Request: command.SendByRef(command.API.ProtectBackup, body),
			Done:    done,
		})

		cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
		return cmd
	}

	return []*cobra.Command{
		setter("pin", "Keep a backup for good: it never expires and can't be deleted",
			client.BackupChange{Pinned: new(true)}, "pinned"),
		setter("unpin", "Let a backup expire again", client.BackupChange{Pinned: new(false)}, "no longer pinned"),
		setter("release", "Release the hold on a backup", client.BackupChange{Hold: &client.HoldChange{}},
			"no longer on hold"),
		backupHold(a), backupAccept(a), backupReject(a),
	}
}

func backupAccept(a *command.App) *cobra.Command {
	cmd := command.Act(a, command.Action{
		Use:     "accept BACKUP",
		Short:   "Accept a suspicious or incomplete backup",
		Request: command.ByRef(command.API.AcceptBackup),
		Done:    "accepted",
	})

	cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
	cmd.Long = `Accept that a backup has far less than the one before, that its files look encrypted, or that
it could not read some paths. This also covers the backups before and after it that have the
same problem.
It deletes nothing: the retention continues with the next backup.

If a link hides the backup, this gives all backups with that link to the client's limited
users, also later ones. "bcm backup show" says where it leads.`

	return cmd
}

func backupReject(a *command.App) *cobra.Command {
	cmd := command.Act(a, command.Action{
		Use:     "reject BACKUP",
		Short:   "Mark a backup and the later ones as suspicious",
		Request: command.ByRef(command.API.RejectBackup),
		Done:    "rejected, with all later backups of its task",
	})

	cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
	cmd.Long = `Mark a backup as suspicious, for example the first one after an attack that bcm has not noticed.
All later backups of its task are suspicious too, also future ones, and the older ones are kept.
"bcm restore --encrypted --origin" then restores the backup before it.

When the files are back, accept the next backup. To take back a rejection, accept the rejected one.`

	return cmd
}

func backupHold(a *command.App) *cobra.Command {
	var r command.Output
	var until, reason string
	cmd := &cobra.Command{
		Use:         "hold BACKUP --until MOMENT --reason TEXT",
		Short:       "Protect a backup from expiry and deletion until a given time",
		Example:     `  bcm backup hold kq3… --until 2027-01-01 --reason "audit of the year"`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.RequireFlags(cmd, "until", "reason"); err != nil {
				return err
			}

			end, err := usage.FutureTime(a.Now(), "until", until)
			if err != nil {
				return err
			}

			body := client.BackupChange{Hold: &client.HoldChange{Until: &end, Reason: &reason}}
			data, err := command.Read(a.API().ProtectBackup(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "backup %s is on hold until %s", args[0], end.Format(time.RFC3339))
		},
	}

	cmd.Flags().StringVar(&until, "until", "",
		"end of the hold: 2027-01-31, RFC 3339, or a duration such as 24h or 90d")
	cmd.Flags().StringVar(&reason, "reason", "", "reason for the hold")
	r.Flags(cmd)

	return cmd
}

// protectionText describes what protects a backup from deletion.
func protectionText(a *command.App, b client.Backup) string {
	var parts []string
	if b.Pinned {
		parts = append(parts, "pinned")
	}
	if h := b.Hold; h != nil {
		parts = append(parts, "on hold until "+a.Time(h.Until)+" by "+h.By+": "+h.Reason)
	}
	if b.SparedUntil != nil {
		parts = append(parts, "the retention spares it until "+a.Time(*b.SparedUntil))
	}

	return strings.Join(parts, "\n")
}
