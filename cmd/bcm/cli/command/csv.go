package command

import (
	_ "embed" // for csvColumns
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/spreadsheet"
)

// csvColumns has the released columns of each list, so that a new field of the API doesn't move them.
//
//go:embed csvcolumns.txt
var csvColumns string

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
func (a *App) BeginCSV(cmd *cobra.Command) io.Writer {
	bom, err := cmd.Flags().GetBool("bom")
	if err == nil && bom {
		fmt.Fprint(cmd.OutOrStdout(), spreadsheet.ByteOrderMark)
	}

	return a.TextOutput(cmd)
}

// TextOutput returns the standard output for a file of text. A terminal receives no control characters, while a
// file or a pipe receives the exact names. Each write must contain whole characters.
func (a *App) TextOutput(cmd *cobra.Command) io.Writer {
	if out := cmd.OutOrStdout(); !a.IsTerminal(out) {
		return out
	}

	return cleanWriter{cmd.OutOrStdout()}
}

type cleanWriter struct{ terminal io.Writer }

func (w cleanWriter) Write(text []byte) (int, error) {
	_, err := io.WriteString(w.terminal, format.Clean(string(text)))
	return len(text), err
}

// PrintCSV prints objects of the API as CSV.
func PrintCSV[T any](a *App, cmd *cobra.Command, objects []json.RawMessage) error {
	return spreadsheet.WriteObjects[T](a.BeginCSV(cmd), releasedColumns(cmd), objects)
}

// releasedColumns returns the line of csvColumns for a command, or nil for a list that was not released yet.
func releasedColumns(cmd *cobra.Command) spreadsheet.Columns {
	for line := range strings.Lines(csvColumns) {
		commands, columns, _ := strings.Cut(line, ":")
		if slices.Contains(strings.Split(commands, ", "), cmd.CommandPath()) {
			return strings.Fields(columns)
		}
	}

	return nil
}
