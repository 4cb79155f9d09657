package backup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func repositoryExtend(a *command.App) *cobra.Command {
	var output command.Output
	var storage, volume string
	cmd := &cobra.Command{
		Use:   "extend REPOSITORY",
		Short: "Continue a repository on a further storage",
		Long: `Add a volume to a repository. New data goes there from now on, also that of running backups.
Stored data stays where it is, and so do all indexes and directories. Backups then need the
storages of all volumes. A volume can't be removed, but it moves when its storage is drained.`,
		Example: "  bcm storage repository extend nas --storage storage-2",
		Args:    usage.Args("REPOSITORY"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ExtendInput{
				Storage: command.Given(cmd, "storage", storage),
				Volume:  command.Given(cmd, "volume", volume),
			}

			r, data, err := command.Decode[client.Repository](
				a.API().ExtendRepository(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			text := strings.Join(r.Storages, ", ")
			for _, v := range format.Value(r.Volumes) {
				text = strings.Join(v.Storages, ", ") + weakerText(v)
			}

			return output.Write(cmd, data, "repository %s continues on %s", r.Name, text)
		},
	}

	f := cmd.Flags()
	f.StringVar(&storage, "storage", "", "storage for the new data (default: another suitable one with room)")
	f.StringVar(&volume, "volume", "", "ID of a volume to add again that a restored cluster has forgotten")
	command.FlagNoun(cmd, "storage", "storage")
	output.Flags(cmd)

	return cmd
}

// volumeFields describes the volumes of a repository and their copies.
func volumeFields(a *command.App, all []client.Volume) (fields []format.Field) {
	for i, v := range all {
		text := v.Name + ", " + format.Size(v.Used)
		if i == 0 {
			text += ", has the indexes and directories"
		}
		if format.Value(v.Open) {
			text += ", gets the new data"
		}

		fields = append(fields, format.Field{fmt.Sprint("Volume ", i+1), text + weakerText(v)})
		fields = append(fields, copyFields(a, "  ", v.Copies, format.Value(v.OldCopies))...)
	}

	return fields
}

// weakerText returns a clause about a volume that is less protected than an earlier one, otherwise "".
func weakerText(v client.Volume) string {
	if loss := format.Value(v.Weaker); loss != "" {
		return "; backups with data in this volume are less protected: it has " + loss
	}
	return ""
}

// copyFields describes the copies of a repository or a volume. indent goes before each label.
func copyFields(a *command.App, indent string, copies []client.Copy, old []client.OldCopies) (fields []format.Field) {
	for _, c := range copies {
		fields = append(fields, format.Field{indent + "On " + c.Storage, copyLine(a, c)})
	}

	for _, o := range old {
		fields = append(fields, format.Field{indent + "Old copy on " + o.Storage, a.OldCopiesText(o)})
	}

	return fields
}
