package backup

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
)

// restoreOptions are the flags that restores of backups and of snapshots have in common.
type restoreOptions struct {
	owners      string
	exclude     []string
	noRoomCheck bool
}

func (o *restoreOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.owners, "owners", "",
		"owners of restored files: number for the same IDs as on the client (default), "+
			"or name for the users and groups with the same names on the node")
	f.StringArrayVar(&o.exclude, "exclude", nil,
		"path on the client to leave alone, or a pattern as in a task; may be repeated")
	f.BoolVar(&o.noRoomCheck, "no-room-check", false, "begin even if the target seems to have too little room")
	command.FlagValues(cmd, "owners", []string{"name", "number"})
}
