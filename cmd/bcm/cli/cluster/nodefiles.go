package cluster

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func nodeFiles(a *command.App) *cobra.Command {
	var o command.Output
	cmd := &cobra.Command{
		Use:   "files NODE [PATH]",
		Short: "List a folder on a node, as its agent sees it now",
		Long: `List a folder on a node, as its agent sees it now: which files tasks can back up, and which
the agent can't read. To list the files in a backup, run: bcm backup files BACKUP`,
		Example: `  bcm node files backup-1 /srv`,
		Args:    usage.Args("NODE", "[PATH]"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			switch len(args) {
			case 0:
				return a.Suggest(cmd, "backup manager", prefix)
			case 1:
				return a.SuggestPaths(cmd, command.NodeFolders(args[0]), prefix)
			}

			return nil, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "/"
			if len(args) == 2 {
				path = args[1]
			}
			if err := o.Check(cmd); err != nil {
				return err
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			f, data, err := command.Decode[client.Folder](command.NodeFolders(args[0])(cmd.Context(), g.API, path))
			if err != nil {
				return err
			}

			return printFolder(a, cmd, o, f, data)
		},
	}

	command.JSONFlag(cmd, &o.JSON)
	cmd.Flags().BoolVarP(&o.Quiet, "quiet", "q", false, "print only paths")
	return cmd
}

func printFolder(a *command.App, cmd *cobra.Command, o command.Output, f client.Folder, data []byte) error {
	if !f.Readable {
		return fmt.Errorf("%s can't be read on %s: %s",
			format.Line(format.Value(f.Path)), f.Node, format.Line(format.Value(f.Problem)))
	}
	if target := format.Value(f.Target); target != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s is %s\n", format.Line(format.Value(f.Path)), format.Line(target))
	}

	var p command.Page
	if err := command.Unmarshal(data, &p); err != nil {
		return err
	}
	if f.Type != "directory" { // a file is listed like the only entry of a folder
		p.Items = []json.RawMessage{data}
	}

	l := command.Listing[client.FolderEntry]{
		Noun:    "files",
		Columns: entryColumns,
		ID:      func(e client.FolderEntry) string { return format.Value(e.Path) },
	}
	if err := l.Print(a, cmd, o, p); err != nil {
		return err
	}
	if more := f.Total - int64(len(f.Items)); more > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s of %s entries; folders come first\n",
			format.Count(int64(len(f.Items))), format.Count(f.Total))
	}

	return nil
}

func entryColumns(*command.App) []format.Column[client.FolderEntry] {
	return []format.Column[client.FolderEntry]{
		{
			Title: "size",
			Cell: func(e client.FolderEntry) string {
				if e.Type != "file" {
					return ""
				}
				return format.Size(e.Size)
			},
			AlignRight: true,
		},
		{
			Title: "changed",
			Cell: func(e client.FolderEntry) string {
				if e.ModifiedAt == nil {
					return ""
				}
				return e.ModifiedAt.UTC().Format(time.DateTime)
			},
		},
		{
			Title: "name",
			Cell:  func(e client.FolderEntry) string { return format.FileName(e.Name, e.Type, format.Value(e.Target)) },
		},
		{Title: "problem", Cell: func(e client.FolderEntry) string { return format.Value(e.Problem) }},
	}
}
