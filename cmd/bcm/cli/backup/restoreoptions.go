package backup

import (
	"time"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// restoreOptions are the flags that restores of backups and of snapshots have in common.
type restoreOptions struct {
	owners      string
	exclude     []string
	noRoomCheck bool
	noUndo      bool
	yes         bool

	until, tablespaces, disk string
}

func (o *restoreOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.owners, "owners", "",
		"owners of restored files: number for the same IDs as on the client (default), "+
			"or name for the users and groups with the same names on the node")
	f.StringArrayVar(&o.exclude, "exclude", nil,
		"path on the client to leave alone, or a pattern as in a task; may be repeated")
	f.BoolVar(&o.noRoomCheck, "no-room-check", false, "begin even if the target seems to have too little room")
	f.BoolVar(&o.noUndo, "no-undo", false, "replace and remove files without storing them first")
	f.StringVar(&o.until, "until", "",
		"restore a PostgreSQL server to this moment, such as '2026-01-31 18:00:05' in your time zone")
	f.StringVar(&o.tablespaces, "tablespaces", "", "new folder for the tablespaces of a PostgreSQL server")
	f.StringVar(&o.disk, "disk", "", "block device to overwrite with the backup's image, instead of --target")
	command.YesFlag(cmd, &o.yes)
	command.FlagValues(cmd, "owners", []string{"name", "number"})
}

// requireTarget returns an error unless the flags name a node, and a folder or a disk there.
func (o *restoreOptions) requireTarget(cmd *cobra.Command) error {
	if o.disk == "" {
		return usage.RequireFlags(cmd, "node", "target")
	}
	if err := usage.ExclusiveFlags(cmd, "disk", "target"); err != nil {
		return err
	}

	return usage.RequireFlags(cmd, "node")
}

func (o *restoreOptions) moment(a *command.App, cmd *cobra.Command) (*time.Time, error) {
	if !cmd.Flags().Changed("until") {
		return nil, nil
	}

	at, err := usage.ExactTime(a.Now(), "until", o.until)
	return &at, err
}

func (o *restoreOptions) confirmDisk(a *command.App, cmd *cobra.Command, node string) error {
	return a.Confirm(cmd, o.yes || o.disk == "", "overwrite %s on %s, which can't be undone", o.disk, node)
}
