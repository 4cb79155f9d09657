package backup

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
)

// bucketLines describes what only a copy in a bucket has. Each line begins with a line break.
func bucketLines(a *command.App, b *client.CopyInBucket) string {
	if b == nil {
		return ""
	}

	text := "\nin bucket " + b.Name + "; a full scrub downloads " + command.FullScrubText(b.FullScrub)
	if locked := a.LockedText(b.LockedBytes, b.LockedUntil); locked != "" {
		text += "\ndeleted but locked: " + locked
	}

	return text
}

// confirmFullScrub shows the price of reading all data of a copy in a bucket, and asks for
// confirmation. It asks nothing for a disk. storage is "" for the primary copy.
func confirmFullScrub(a *command.App, cmd *cobra.Command, yes bool, repository, storage string) error {
	r, _, err := command.Decode[client.Repository](a.API().GetRepository(cmd.Context(), repository, nil))
	if err != nil {
		return err
	}

	isChosen := func(c client.Copy) bool { return storage == "" || c.Storage == storage }
	if storage != "" && !slices.ContainsFunc(r.Copies, isChosen) {
		n, _, err := command.Decode[client.Node](a.API().GetNode(cmd.Context(), storage, nil))
		if err != nil {
			return err
		}

		storage = n.Name // it was given by its id
	}

	i := slices.IndexFunc(r.Copies, isChosen)
	if i < 0 || r.Copies[i].Bucket == nil {
		return nil
	}

	b := r.Copies[i].Bucket
	download := command.FullScrubText(b.FullScrub) + " from bucket " + b.Name
	if yes {
		fmt.Fprintln(cmd.ErrOrStderr(), "this downloads", format.Line(download))
	}

	return a.Confirm(cmd, yes, "download %s", download)
}
