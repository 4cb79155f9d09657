package backup

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// snapshotFlags are the flags that select a copy of a repository, and an earlier time.
type snapshotFlags struct{ asOf, storage string }

func (p *snapshotFlags) flags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&p.asOf, "as-of", "",
		"use the state at this time: RFC 3339, 2026-01-31, or an age such as 24h or 7d")
	cmd.Flags().StringVar(&p.storage, "storage", "", "storage to read from (default: any that is online)")
}

func repositorySnapshots(a *command.App) *cobra.Command {
	l := command.Listing[client.Snapshot]{
		Noun:    "snapshots",
		Use:     "snapshots REPOSITORY",
		Short:   "List the snapshots that a repository contains",
		Columns: snapshotColumns,
	}

	list := func(ctx context.Context, api command.API, q snapshotQuery) (command.Response, error) {
		return api.ListSnapshots(ctx, q.args[0], &client.ListSnapshotsParams{AsOf: q.asOf, Storage: q.storage})
	}

	cmd := repositoryListCommand(a, l, list)
	cmd.Long = `List the snapshots that a repository contains, even those unknown to the cluster. With
--as-of, list those of an earlier time, for example before an attack. This works for as
long as the storages keep deleted data.`

	return cmd
}

func repositoryFiles(a *command.App) *cobra.Command {
	l := command.Listing[client.File]{
		Noun:    "files",
		Use:     "files REPOSITORY SNAPSHOT PATH",
		Short:   "List a directory in a snapshot of a repository",
		Columns: snapshotFileColumns,
	}

	list := func(ctx context.Context, api command.API, q snapshotQuery) (command.Response, error) {
		return api.ListSnapshotFiles(ctx, q.args[0], q.args[1], &client.ListSnapshotFilesParams{
			Path:    &q.args[2],
			AsOf:    q.asOf,
			Storage: q.storage,
		})
	}

	cmd := repositoryListCommand(a, l, list)

	cmd.Long = "List a directory in a snapshot of a repository, now or at an earlier time."
	return cmd
}

// snapshotQuery has the arguments and flags of a command that reads a repository.
type snapshotQuery struct {
	args          []string
	asOf, storage *string
}

// repositoryListCommand returns a command that reads a repository, now or as of an earlier time.
func repositoryListCommand[T any](
	a *command.App,
	l command.Listing[T],
	list func(context.Context, command.API, snapshotQuery) (command.Response, error),
) *cobra.Command {
	var flags snapshotFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   l.Use,
		Short: l.Short,
		Args:  usage.Args(strings.Fields(l.Use)[1:]...),
		RunE: func(cmd *cobra.Command, args []string) error {
			asOf, err := optionalTime(a, "as-of", flags.asOf)
			if err != nil {
				return err
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			res, err := list(cmd.Context(), g.API, snapshotQuery{args, asOf, command.Optional(flags.storage)})
			if err != nil {
				return err
			}

			return l.PrintAll(a, cmd, res, command.Output{JSON: asJSON})
		},
	}

	flags.flags(cmd)
	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func snapshotFileColumns(a *command.App) []format.Column[client.File] {
	return []format.Column[client.File]{
		{Title: "mode", Cell: func(f client.File) string { return f.Mode }},
		{
			Title:      "size",
			Cell:       func(f client.File) string { return format.Size(f.Size) },
			AlignRight: true,
		},
		{Title: "changed", Cell: func(f client.File) string { return a.Time(f.ModifiedAt) }},
		{Title: "path", Cell: func(f client.File) string { return f.Path }},
	}
}

func snapshotColumns(a *command.App) []format.Column[client.Snapshot] {
	return []format.Column[client.Snapshot]{
		{Title: "snapshot", Cell: func(s client.Snapshot) string { return s.Id }},
		{Title: "client", Cell: func(s client.Snapshot) string { return s.Client }},
		{Title: "task", Cell: func(s client.Snapshot) string { return s.Task }},
		{Title: "started", Cell: func(s client.Snapshot) string { return a.Time(s.StartedAt) }},
		{
			Title:      "files",
			Cell:       func(s client.Snapshot) string { return format.Count(s.Files) },
			AlignRight: true,
		},
		{
			Title:      "size",
			Cell:       func(s client.Snapshot) string { return format.Size(s.Bytes) },
			AlignRight: true,
		},
		{
			Title: "backup",
			Cell: func(s client.Snapshot) string {
				if s.Known {
					return s.Backup
				}
				if s.CoversFrom != nil && s.CoversTo != nil {
					covers := SpansText(&[]client.Span{{From: *s.CoversFrom, To: *s.CoversTo}})
					return s.Backup + " (unknown to the cluster); restores " + covers
				}

				return s.Backup + " (unknown to the cluster)"
			},
		},
	}
}

func repositoryRestore(a *command.App) *cobra.Command {
	var r command.Output
	var p snapshotFlags
	var node, target, path, overwrite string
	var options restoreOptions
	var readers ReadersFlag
	var wait bool

	cmd := &cobra.Command{
		Use:   "restore REPOSITORY SNAPSHOT --node NODE --target DIR",
		Short: "Restore a snapshot directly from a repository",
		Long: `Restore a snapshot directly from a repository, even if the cluster doesn't know its
backup. With --as-of, read the repository as it was at an earlier time.`,
		Example: "  bcm storage repository restore web-1 k5f… --as-of 2026-01-31T18:00:00Z --node " +
			"backup-1 --target /srv/restore",
		Args: usage.Args("REPOSITORY", "SNAPSHOT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := options.requireTarget(cmd); err != nil {
				return err
			}

			body := client.RepositoryRestoreInput{
				Snapshot:  args[1],
				Node:      node,
				Target:    target,
				Path:      &path,
				Storage:   command.Optional(p.storage),
				Overwrite: command.Given(cmd, "overwrite", overwrite),
				Owners:    command.Given(cmd, "owners", options.owners),
				Exclude:   command.Given(cmd, "exclude", options.exclude),
				NoUndo:    command.Given(cmd, "no-undo", options.noUndo),
				CheckRoom: command.Given(cmd, "no-room-check", !options.noRoomCheck),

				Tablespaces: command.Optional(options.tablespaces),
				Disk:        command.Optional(options.disk),
			}

			if p.asOf != "" {
				at, err := usage.Time(a.Now(), "as-of", p.asOf)
				if err != nil {
					return err
				}
				body.AsOf = &at
			}

			var err error
			if body.Readers, err = readers.Value(cmd); err != nil {
				return err
			}
			if body.Until, err = options.moment(a, cmd); err != nil {
				return err
			}
			if err := options.confirmDisk(a, cmd, node); err != nil {
				return err
			}

			done := func(j command.Run) string {
				return fmt.Sprintf("restored to %s on %s: %s", target+options.disk, node, j.Summary()) + undoAdvice(j)
			}

			var skipped int64
			job := command.FollowedJob{
				Noun:  "restore",
				Ref:   args[0],
				Start: command.SendByRef(command.API.RestoreRepository, body),
				Get:   command.ByRef(command.API.GetRestore),
				OnEnd: func(j command.Run) { skipped = format.Value(j.Stats.Skipped) },
			}
			if err := command.StartRun(a, cmd, job, wait, &r, done); err != nil {
				return err
			}

			return checkSkipped(skipped, overwrite)
		},
	}

	f := cmd.Flags()
	f.StringVar(&node, "node", "", "backup manager to restore on")
	f.StringVar(&target, "target", "", "absolute path of the directory to restore to")
	f.StringVar(&path, "path", "/", "path to restore; / for everything")
	f.StringVar(&overwrite, "overwrite", "", "how to treat existing files: never, always or if-newer")
	options.addFlags(cmd)
	readers.Add(cmd, "write the files")
	p.flags(cmd)
	command.WaitFlag(cmd, &wait)
	command.FlagNoun(cmd, "node", "backup manager")
	command.FlagValues(cmd, "overwrite", []string{"never", "always", "if-newer"})
	r.Flags(cmd)

	return cmd
}
