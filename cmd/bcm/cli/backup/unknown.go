package backup

import (
	"fmt"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func repositoryUnknown(a *command.App) *cobra.Command {
	cmd := command.List(a, command.Listing[client.UnknownRepository]{
		Noun:    "unknown repositories",
		Request: command.Query(command.API.ListUnknownRepositories, nil),
		Columns: unknownColumns,
		ID:      func(r client.UnknownRepository) string { return r.Id },
	})

	cmd.Use, cmd.Aliases = "unknown", nil
	cmd.Short = "List repositories that storages have, but the cluster's state doesn't"
	cmd.Long = cmd.Short + `.

After a recovery from an older state, the cluster adopts newer repositories by itself. This list
has those that need a decision, and removed ones until their storages have deleted them.`

	return cmd
}

func unknownColumns(a *command.App) []format.Column[client.UnknownRepository] {
	type row = client.UnknownRepository

	return []format.Column[row]{
		{Title: "id", Cell: func(r row) string { return r.Id }},
		{Title: "name", Cell: func(r row) string { return r.Name }},
		{Title: "storages", Cell: func(r row) string { return strings.Join(r.Storages, ", ") }},
		{Title: "size", Cell: func(r row) string { return format.Size(r.Bytes) }},
		{Title: "not adopted because", Cell: func(r row) string {
			if r.OldCopies == nil {
				return r.Reason
			}
			return r.Reason + ": " + a.OldCopiesText(*r.OldCopies...)
		}},
	}
}

func repositoryAdopt(a *command.App) *cobra.Command {
	var r command.Output
	var name string
	cmd := &cobra.Command{
		Use:   "adopt ID",
		Short: "Add an unknown repository to the cluster's state",
		Long: `Add a repository from the list of "bcm storage repository unknown" to the cluster's state, with its
copies and volumes. This also takes back its removal. Its snapshots can then be listed and
restored, and are kept until you remove the repository.`,
		Args:        usage.Args("ID"),
		Annotations: command.ArgumentNouns{"ID": "unknown"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if name == "" && cmd.Flags().Changed("name") {
				return usage.Errorf("--name is empty; give one, or leave it out to keep the repository's name")
			}

			body := client.AdoptInput{Name: command.Given(cmd, "name", name)}
			adopted, data, err := command.Decode[client.Repository](
				a.API().AdoptRepository(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data,
				"repository %s is adopted; list its backups: bcm storage repository snapshots %s",
				adopted.Name, advice.Quote(adopted.Name))
		},
	}

	cmd.Flags().StringVar(&name, "name", "", "name for the repository (default: the name that it had)")
	r.Flags(cmd)

	return cmd
}

func repositoryRemove(a *command.App) *cobra.Command {
	cmd := command.Remove(a, command.Removal{
		Noun:     "repository",
		Request:  command.ByRef(command.API.RemoveRepository),
		Short:    "Delete an unknown repository, or one without clients and backups",
		Question: "delete repository %s with all its snapshots on all storages",
		Done:     "removed; see when its space is freed: bcm storage repository unknown",
		Warn:     warnOfSnapshots,
	})

	cmd.Long = cmd.Short + `.

Name an unknown repository by its ID. Each storage waits for its storage.keep_deleted before it
deletes the data, and a bucket keeps it until its locks end. During the first wait,
"bcm storage repository adopt ID" takes the removal back.`

	return cmd
}

// warnOfSnapshots names the snapshots that go with some repositories. After a recovery, no list of backups has them.
func warnOfSnapshots(cmd *cobra.Command, g *command.Grid, refs []string) (string, error) {
	var warnings []string
	for _, ref := range refs {
		list, _, err := command.Decode[struct{ Total int }](g.API.ListSnapshots(cmd.Context(), ref, nil))

		switch {
		case err != nil:
			warnings = append(warnings, "The snapshots of "+ref+" can't be listed, so it may have backups.")
		case list.Total > 0:
			warnings = append(warnings, fmt.Sprintf(
				"%s still has %s; see them with: bcm storage repository snapshots %s",
				ref, format.Plural(list.Total, "snapshot"), advice.Quote(ref)))
		}
	}

	return strings.Join(warnings, " "), nil
}
