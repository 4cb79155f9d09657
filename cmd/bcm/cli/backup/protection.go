package backup

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// protectionCommands returns the commands that protect a backup from deletion.
func protectionCommands(a *command.App) []*cobra.Command {
	setter := func(use, short string, body command.Changes, done string) *cobra.Command {
		cmd := command.Set(a, command.Setter{
			Use:   use + " BACKUP",
			Short: short,
			Path:  backupPath,
			Body:  body,
			Done:  done,
		})

		cmd.Annotations = command.ArgumentNouns{"BACKUP": "restorable backup"}
		return cmd
	}

	return []*cobra.Command{
		setter("pin", "Keep a backup for good: it never expires and can't be deleted",
			command.Changes{"pinned": true}, "pinned"),
		setter("unpin", "Let a backup expire again", command.Changes{"pinned": false}, "no longer pinned"),
		setter("release", "Release the hold on a backup", command.Changes{"hold": command.Changes{}},
			"no longer on hold"),
		backupHold(a), backupAccept(a),
	}
}

func backupAccept(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "accept BACKUP",
		Short: "Accept a suspicious result of a backup",
		Long: `Accept a suspicious result of a backup: that a source has far fewer files than before, or a
command far less output. Later backups are compared with this one, and the task's
retention resumes deleting older ones.`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := a.Send(cmd, "POST", command.Path("backups", args[0], "accept"), nil)
			if err != nil {
				return err
			}
			return r.Write(cmd, data, "backup %s is accepted", args[0])
		},
	}

	r.Flags(cmd)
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

			data, err := a.Send(cmd, "PATCH", backupPath(args[0]), command.Changes{
				"hold": command.Changes{"until": end, "reason": reason},
			})
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "backup %s is on hold until %s", args[0], end)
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

	return strings.Join(parts, "\n")
}
