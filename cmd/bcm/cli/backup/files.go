package backup

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func backupFiles(a *command.App) *cobra.Command {
	var o command.Output
	var get string
	cmd := &cobra.Command{
		Use:   "files BACKUP [PATH]",
		Short: "List the files in a backup, or extract one",
		Long:  "List the files in a backup, or extract one. PATH is the path on the client or within the backup.",
		Example: `  bcm backup files kq3… /srv/data
  bcm backup files kq3… /etc/hosts --get -`,
		Args:        usage.Args("BACKUP", "[PATH]"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "/"
			if len(args) == 2 {
				path = args[1]
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			if get != "" {
				res, err := g.API.GetFile(cmd.Context(), args[0], &client.GetFileParams{Path: &path})
				if err != nil {
					return err
				}
				return command.Download(cmd, g, res, get)
			}

			res, err := g.API.ListFiles(cmd.Context(), args[0], &client.ListFilesParams{Path: &path})
			if err != nil {
				return err
			}

			l := command.Listing[client.File]{
				Noun:    "files",
				Columns: fileColumns,
				ID:      func(f client.File) string { return f.Path },
			}

			return l.PrintAll(a, cmd, res, o)
		},
	}

	command.JSONFlag(cmd, &o.JSON)
	cmd.Flags().BoolVarP(&o.Quiet, "quiet", "q", false, "print only paths")
	cmd.Flags().StringVar(&get, "get", "", `write the contents of PATH to this file; "-" for standard output`)

	return cmd
}

func fileColumns(*command.App) []format.Column[client.File] {
	return []format.Column[client.File]{
		{Title: "mode", Cell: func(f client.File) string { return f.Mode }},
		{Title: "owner", Cell: func(f client.File) string { return format.Value(f.Owner) }},
		{
			Title:      "size",
			Cell:       func(f client.File) string { return format.Size(f.Size) },
			AlignRight: true,
		},
		{Title: "changed", Cell: func(f client.File) string { return f.ModifiedAt.UTC().Format(time.DateTime) }},
		{Title: "name", Cell: func(f client.File) string {
			return format.FileName(f.Name, f.Type, cmp.Or(format.Value(f.Target), "(damaged)"))
		}},
	}
}
