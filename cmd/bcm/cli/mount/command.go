package mount

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// request is the command line.
type request struct {
	backup, client string // one of them is set
	dir            string
	allowOther     bool
}

// Command returns the command "bcm backup mount".
func Command(a *command.App) *cobra.Command {
	var r request
	cmd := &cobra.Command{
		Use:   "mount BACKUP DIR",
		Short: "Show a backup, or all backups of a client, as a read-only folder",
		Long: `Show a backup as a read-only folder, until Ctrl-C. It can't be deleted meanwhile.
With --client instead of BACKUP, the folder has all backups of the client as TASK/TIME.`,
		Example: `  bcm backup mount kq3… /mnt/backup
  bcm backup mount --client web-1 /mnt/backup`,
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		Args: func(cmd *cobra.Command, args []string) error {
			if r.client != "" {
				return usage.Args("DIR")(cmd, args)
			}
			return usage.Args("BACKUP", "DIR")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.dir = args[len(args)-1]; r.client == "" {
				r.backup = args[0]
			}

			return serve(cmd, a, r)
		},
	}

	cmd.Flags().StringVar(&r.client, "client", "", "show all backups of this client")
	cmd.Flags().BoolVar(&r.allowOther, "allow-other", false,
		"let other users of this machine read the files whose modes allow it")

	return cmd
}
