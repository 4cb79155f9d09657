package command

import (
	_ "embed" // for csvColumns
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/spreadsheet"
)

// csvColumns has the released columns of each list, so that a new field of the API doesn't move them.
//
//go:embed csvcolumns.txt
var csvColumns string

// firstNames turns the path of a command with two names into the one in csvColumns.
var firstNames = strings.NewReplacer(
	"storage bucket", "bucket",
	"storage repository", "repository",
	"server sync", "sync",
	"bcm storage list", "bcm node list",
	"bcm server list", "bcm node list",
	"server objects", "node objects",
)

// CSVFlag adds --csv and --bom to a command.
func CSVFlag(cmd *cobra.Command, asCSV *bool) {
	cmd.Flags().BoolVar(asCSV, "csv", false, "print CSV for a spreadsheet")
	bom := cmd.Flags().Bool("bom", false, "begin the CSV with a byte-order mark, which Excel needs to read UTF-8")

	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if *bom && !*asCSV {
			return usage.Errorf("%s: --bom applies only to CSV; add --csv", cmd.CommandPath())
		}

		return nil
	}
}

// BeginCSV prints the byte-order mark if --bom asks for it, and returns the writer for the rows.
func BeginCSV(cmd *cobra.Command) io.Writer {
	bom, err := cmd.Flags().GetBool("bom")
	if err == nil && bom {
		fmt.Fprint(cmd.OutOrStdout(), spreadsheet.ByteOrderMark)
	}

	return cmd.OutOrStdout()
}

// PrintCSV prints objects of the API as CSV.
func PrintCSV[T any](cmd *cobra.Command, objects []json.RawMessage) error {
	var releases spreadsheet.Releases
	for line := range strings.Lines(csvColumns) {
		if columns, ok := strings.CutPrefix(line, firstNames.Replace(cmd.CommandPath())+":"); ok {
			releases = append(releases, strings.Fields(columns))
		}
	}

	return spreadsheet.WriteObjects[T](BeginCSV(cmd), releases, objects)
}
