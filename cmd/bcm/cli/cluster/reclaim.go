package cluster

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

func storageReclaim(a *command.App) *cobra.Command {
	var r command.Output
	var repository string
	var yes bool

	cmd := &cobra.Command{
		Use:   "reclaim STORAGE",
		Short: "Delete the old copies that a storage keeps after a move",
		Long: `Delete the old copies that a storage keeps of repositories that have moved away. Most are
deleted automatically; "bcm storage show" says why others are kept.

The storage waits for its storage.keep_deleted first. It deletes an old copy only while all
wanted copies of the repository are complete and undamaged.

To delete a whole repository, such as one that the cluster doesn't know, see
"bcm storage repository unknown" and "bcm storage repository remove".`,
		Args: usage.Args("STORAGE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			storage, what := args[0], "all old copies"
			if repository != "" {
				what = "the old copy of " + repository
			} else if cmd.Flags().Changed("repository") {
				return usage.Errorf("--repository is empty; name one, or leave it out to delete all old copies")
			}

			if err := a.Confirm(cmd, yes, "delete %s on %s", what, storage); err != nil {
				return err
			}

			body := client.ReclaimInput{Repository: command.Given(cmd, "repository", repository)}
			done, data, err := command.Decode[client.Reclaimed](
				a.API().ReclaimNode(cmd.Context(), storage, nil, body))
			if err != nil {
				return err
			}

			if len(done.Repositories) == 0 {
				return r.Write(cmd, data, "%s has no old copies that need a decision", storage)
			}

			return r.Write(cmd, data, "%s will delete its old copies of %s; see when: bcm storage show %s",
				storage, strings.Join(done.Repositories, ", "), storage)
		},
	}

	cmd.Flags().StringVar(&repository, "repository", "", "delete only the old copy of this repository")
	command.FlagNoun(cmd, "repository", "repository")
	command.YesFlag(cmd, &yes)
	r.Flags(cmd)

	return cmd
}
