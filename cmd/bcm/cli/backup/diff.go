package backup

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/spreadsheet"
)

// maxChanges is the most that the API lists.
const maxChanges = 100_000

func backupDiff(a *command.App) *cobra.Command {
	var path, change string
	var limit int
	var asJSON, asCSV bool

	cmd := &cobra.Command{
		Use:   "diff BACKUP [OTHER]",
		Short: "List the new, changed and deleted files of a backup, the largest first",
		Long: `List the new, changed and deleted files of a backup, the largest first. Without OTHER, it is
compared with the good backup before it. It compares content, not owners, modes or times.
A new or deleted folder is one row.

--change encrypted lists the files that look encrypted since the last good backup.`,
		Example: `  bcm backup diff web-data
  bcm backup diff kq3f 7hxa --path /srv/data --change deleted`,
		Args:        usage.Args("BACKUP", "[OTHER]"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup", "OTHER": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.ExclusiveFlags(cmd, "json", "csv"); err != nil {
				return err
			}
			if asCSV && !cmd.Flags().Changed("limit") {
				limit = maxChanges
			}

			query := &client.DiffBackupParams{Path: &path, Change: command.Optional(change), Limit: &limit}
			if len(args) == 2 {
				query.Other = &args[1]
			}

			d, data, err := command.Decode[client.Difference](a.API().DiffBackup(cmd.Context(), args[0], query))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			if asCSV {
				defer noteMoreChanges(cmd, d)
				return spreadsheet.Write(a.BeginCSV(cmd), changeRows(d))
			}

			return printDifference(a, cmd, d)
		},
	}

	cmd.Flags().StringVar(&path, "path", "/", "compare only this folder")
	cmd.Flags().StringVar(&change, "change", "", "list only this kind: new, changed, deleted or encrypted")
	cmd.Flags().IntVar(&limit, "limit", command.DefaultLimit,
		"maximum number of rows, at most 100000, the default with --csv")
	command.FlagValues(cmd, "change", []string{"new", "changed", "deleted", "encrypted"})
	command.JSONFlag(cmd, &asJSON)
	command.CSVFlag(cmd, &asCSV)

	return cmd
}

func printDifference(a *command.App, cmd *cobra.Command, d client.Difference) error {
	if len(d.Items) > 0 {
		if err := command.Table(a, cmd, changeColumns, d.Items); err != nil {
			return err
		}
	}

	noteMoreChanges(cmd, d)

	base := "since backup " + format.Line(d.Base)
	if d.Base == "" {
		base = "there is no earlier backup"
	}

	total := func(t client.ChangeTotal) string { return format.Plural(t.Files, "file") + ", " + format.Size(t.Bytes) }
	totals := fmt.Sprintf("new: %s; changed: %s; deleted: %s", total(d.New), total(d.Changed), total(d.Deleted))
	if d.Encrypted != nil {
		totals = "encrypted: " + total(*d.Encrypted)
	}

	_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s; %s\n", totals, base)
	return err
}

func noteMoreChanges(cmd *cobra.Command, d client.Difference) {
	if int(d.Total) > len(d.Items) {
		fmt.Fprintf(cmd.ErrOrStderr(), "%d of %s changes; raise --limit or choose a --path for more\n",
			len(d.Items), format.Count(d.Total))
	}
}

// changeRows returns the changes for a spreadsheet.
func changeRows(d client.Difference) [][]string {
	rows := [][]string{{"change", "path", "original_path", "type", "target", "size", "old_size", "files", "successor"}}
	for _, c := range d.Items {
		rows = append(rows, []string{
			c.Change, c.Path, format.Value(c.OriginalPath), c.Type, format.Value(c.Target),
			fmt.Sprint(c.Size), fmt.Sprint(format.Value(c.OldSize)), fmt.Sprint(c.Files), format.Value(c.Successor),
		})
	}

	return rows
}

var changeColumns = []format.Column[client.FileChange]{
	{Title: "change", Cell: func(c client.FileChange) string { return c.Change }},
	{Title: "size", Cell: func(c client.FileChange) string { return format.Size(c.Size) }, AlignRight: true},
	{
		Title:      "before",
		Cell:       func(c client.FileChange) string { return format.NonZero(format.Value(c.OldSize), format.Size) },
		AlignRight: true,
	},
	{Title: "files", Cell: func(c client.FileChange) string { return format.Count(c.Files) }, AlignRight: true},
	{
		Title: "path",
		Cell:  func(c client.FileChange) string { return format.FileName(c.Path, c.Type, format.Value(c.Target)) },
	},
	{Title: "now", Cell: func(c client.FileChange) string { return format.Value(c.Successor) }, IsOptional: true},
}
