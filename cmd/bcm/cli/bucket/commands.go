package bucket

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

const aboutArgument = `BUCKET is the name or ID of a bucket, or the name of its storage.`

// Command returns "bcm storage bucket".
func Command(a *command.App) *cobra.Command {
	var filter client.ListBucketsParams
	list := command.List(a, command.Listing[client.Bucket]{
		Noun:    "buckets",
		Request: command.Query(command.API.ListBuckets, &filter),
		Columns: columns,
		ID:      func(b client.Bucket) string { return b.Id },
		Filters: []command.Filter{
			command.TextFilter(&filter.Status, "status", "filter by status",
				"tampered", "no_storage", "offline", "unreachable", "locks_ending", "locks_weakened",
				"check_failed", "unused", "ok"),
		},
	})

	return usage.Group("bucket", "Show the S3 buckets of storages, their locks and their costs",
		list, show(a), costs(a), acknowledge(a), remove(a))
}

// refOf returns what names a bucket in a URL. A name with a prefix can't be part of a path, so it is
// replaced by the id.
func refOf(a *command.App, cmd *cobra.Command, ref string) (string, error) {
	if !strings.Contains(ref, "/") {
		return ref, nil
	}

	g, err := a.Grid()
	if err != nil {
		return "", err
	}

	name := strings.TrimRight(ref, "/")
	query := &client.ListBucketsParams{Q: &name, Limit: new(command.MaxPageSize)}
	found, _, err := command.Decode[client.ListBucket](g.API.ListBuckets(cmd.Context(), query))
	if err != nil {
		return "", err
	}

	var ids []string
	for _, b := range found.Items {
		if b.Name == name {
			ids = append(ids, b.Id)
		}
	}

	switch len(ids) {
	case 0:
		return "", fmt.Errorf("no bucket %q; list them with: bcm storage bucket list", ref)
	case 1:
		return ids[0], nil
	}

	return "", fmt.Errorf("%d buckets match %q; use one of their ids: %s", len(ids), ref, strings.Join(ids, ", "))
}

// send sends a request about a bucket.
func send(a *command.App, cmd *cobra.Command, request command.Request, ref string) ([]byte, error) {
	ref, err := refOf(a, cmd, ref)
	if err != nil {
		return nil, err
	}

	return command.Read(request(cmd.Context(), a.API(), ref))
}

func show(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "show BUCKET",
		Short: "Show one bucket with its owner, locks and last check",
		Long:  "Show one bucket with its owner, locks and last check.\n\n" + aboutArgument,
		Args:  usage.Args("BUCKET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := send(a, cmd, command.ByRef(command.API.GetBucket), args[0])
			if err != nil {
				return err
			}

			return command.PrintObject(a, cmd, asJSON, data, fields)
		},
	}

	command.JSONFlag(cmd, &asJSON)

	return cmd
}

func acknowledge(a *command.App) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   "acknowledge BUCKET",
		Short: "End the alerts about tampering with a bucket and about weakened locks",
		Long: `End the alerts about the foreign changes that a storage has found in its bucket so far, and
about locks that were removed or shortened in its configuration. Any further change raises
them again. To see the changes, run: bcm storage bucket show BUCKET

` + aboutArgument,
		Args: usage.Args("BUCKET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := send(a, cmd, command.ByRef(command.API.AcknowledgeTampering), args[0])
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "the changes in bucket %s are acknowledged", args[0])
		},
	}

	r.Flags(cmd)

	return cmd
}

func remove(a *command.App) *cobra.Command {
	var r command.Output
	var yes bool
	cmd := &cobra.Command{
		Use:   "remove BUCKET",
		Short: "Give up a bucket that has no storage any more",
		Long: `Give up a bucket whose storage was removed, instead of waiting for another one. Its
repositories continue from their other copies. Backups that are only in the bucket count as lost.

Nothing in the bucket is deleted, and the provider keeps charging for it.

` + aboutArgument,
		Args: usage.Args("BUCKET"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.Confirm(cmd, yes, "give up bucket %s with the backups that are only there",
				args[0]); err != nil {
				return err
			}

			data, err := send(a, cmd, command.ByRef(command.API.RemoveBucket), args[0])
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "bucket %s is given up; its objects stay until you delete them", args[0])
		},
	}

	command.YesFlag(cmd, &yes)
	r.Flags(cmd)

	return cmd
}
