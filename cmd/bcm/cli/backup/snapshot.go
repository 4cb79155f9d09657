package backup

import (
	"fmt"
	"net/url"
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

func (p *snapshotFlags) query(a *command.App) (url.Values, error) {
	query := make(url.Values)
	if p.storage != "" {
		query.Set("storage", p.storage)
	}

	if p.asOf != "" {
		at, err := usage.PastTime(a.Now(), "as-of", p.asOf)
		if err != nil {
			return nil, err
		}
		query.Set("as_of", at)
	}

	return query, nil
}

func repositorySnapshots(a *command.App) *cobra.Command {
	l := command.Listing[client.Snapshot]{
		Noun:    "snapshots",
		Use:     "snapshots REPOSITORY",
		Short:   "List the snapshots that a repository contains",
		Columns: snapshotColumns,
	}

	cmd := repositoryListCommand(a, l, func(args []string, _ url.Values) string {
		return command.Path("repositories", args[0], "snapshots")
	})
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

	cmd := repositoryListCommand(a, l, func(args []string, query url.Values) string {
		query.Set("path", args[2])
		return command.Path("repositories", args[0], "snapshots", args[1], "files")
	})

	cmd.Long = "List a directory in a snapshot of a repository, now or at an earlier time."
	return cmd
}

// repositoryListCommand returns a command that reads a repository, now or as of an earlier time.
// request returns the path of the API, and may add to the query.
func repositoryListCommand[T any](
	a *command.App,
	l command.Listing[T],
	request func(args []string, query url.Values) string,
) *cobra.Command {
	var flags snapshotFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   l.Use,
		Short: l.Short,
		Args:  usage.Args(strings.Fields(l.Use)[1:]...),
		RunE: func(cmd *cobra.Command, args []string) error {
			query, err := flags.query(a)
			if err != nil {
				return err
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			path := request(args, query)
			return l.PrintAll(a, cmd, g, path, query, command.Output{JSON: asJSON})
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
				return s.Backup + " (unknown to the cluster)"
			},
		},
	}
}

func repositoryRestore(a *command.App) *cobra.Command {
	var r command.Output
	var p snapshotFlags
	var node, target, path, overwrite, owners string
	var readers ReadersFlag
	var wait bool

	cmd := &cobra.Command{
		Use:   "restore REPOSITORY SNAPSHOT --node NODE --target DIR",
		Short: "Restore a snapshot directly from a repository",
		Long: `Restore a snapshot directly from a repository, even if the cluster doesn't know its
backup. With --as-of, read the repository as it was at an earlier time.`,
		Example: "  bcm repository restore web-1 k5f… --as-of 2026-01-31T18:00:00Z --node " +
			"backup-1 --target /srv/restore",
		Args: usage.Args("REPOSITORY", "SNAPSHOT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.RequireFlags(cmd, "node", "target"); err != nil {
				return err
			}

			query, err := p.query(a)
			if err != nil {
				return err
			}

			body := command.Changes{"snapshot": args[1], "node": node, "target": target, "path": path}
			for name := range query {
				body[name] = query.Get(name)
			}

			body.AddFlag(cmd, "overwrite", "overwrite", overwrite)
			body.AddFlag(cmd, "owners", "owners", owners)
			if err := readers.Body(cmd, body); err != nil {
				return err
			}

			done := func(j command.Run) string {
				return fmt.Sprintf("restored to %s on %s: %s", target, node, j.Summary())
			}

			job := command.FollowedJob{
				Noun:       "restore",
				Path:       command.Path("repositories", args[0], "restore"),
				Collection: "restores",
			}

			return command.StartRun(a, cmd, job, body, wait, &r, done)
		},
	}

	f := cmd.Flags()
	f.StringVar(&node, "node", "", "backup manager to restore on")
	f.StringVar(&target, "target", "", "absolute path of the directory to restore to")
	f.StringVar(&path, "path", "/", "path to restore; / for everything")
	f.StringVar(&overwrite, "overwrite", "", "how to treat existing files: never, always or if-newer")
	ownersFlag(cmd, &owners)
	readers.Add(cmd, "write the files")
	p.flags(cmd)
	command.WaitFlag(cmd, &wait)
	command.FlagNoun(cmd, "node", "backup manager")
	command.FlagValues(cmd, "overwrite", []string{"never", "always", "if-newer"})
	r.Flags(cmd)

	return cmd
}
