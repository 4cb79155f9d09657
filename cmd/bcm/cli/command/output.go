package command

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// Output selects how a command prints its result: as text, as the API's JSON, or only as IDs. Lists can also
// be CSV.
type Output struct{ JSON, Quiet, CSV bool }

// Flags adds --json and -q to a command that changes an object.
func (o *Output) Flags(cmd *cobra.Command) {
	JSONFlag(cmd, &o.JSON)
	cmd.Flags().BoolVarP(&o.Quiet, "quiet", "q", false, "print only the ID")
}

// JSONFlag adds --json to a command.
func JSONFlag(cmd *cobra.Command, asJSON *bool) {
	cmd.Flags().BoolVar(asJSON, "json", false, "print the JSON of the HTTP API")
}

// Check returns an error if two formats are selected.
func (o Output) Check(cmd *cobra.Command) error {
	if o.JSON && o.Quiet {
		return usage.Errorf("%s takes --json or -q, not both", cmd.CommandPath())
	}
	if o.CSV && (o.JSON || o.Quiet) {
		return usage.Errorf("%s: --csv can't be combined with --json or -q", cmd.CommandPath())
	}

	return nil
}

// Write prints the result of a change. data is the API's response, which may be empty, and
// text is the message for people.
func (o Output) Write(cmd *cobra.Command, data []byte, text string, args ...any) error {
	out := cmd.OutOrStdout()
	var row struct {
		ID      string                `json:"id"`
		Deletes []client.Deletion     `json:"deletes"`
		People  []client.AccessChange `json:"people"`
	}
	if len(data) > 0 {
		if err := Unmarshal(data, &row); err != nil {
			return err
		}
	}

	switch {
	case o.JSON && len(data) > 0:
		return format.JSON(out, json.RawMessage(data))
	case o.JSON:
		return format.JSON(out, struct{}{})
	case o.Quiet:
		fmt.Fprintln(out, format.Line(row.ID))
		out = cmd.ErrOrStderr()
	default:
		fmt.Fprintln(out, format.Line(fmt.Sprintf(text, args...)))
	}

	printDeletions(out, row.Deletes)
	return format.AccessChanges(out, row.People)
}

// Table prints rows as a table.
func Table[T any](a *App, cmd *cobra.Command, columns []format.Column[T], rows []T) error {
	out := cmd.OutOrStdout()
	return format.Table(out, a.useColours(out), columns, rows)
}

// PrintObject prints an object as fields, or its raw JSON.
func PrintObject[T any](
	a *App,
	cmd *cobra.Command,
	asJSON bool,
	data []byte,
	fields func(a *App, row T) []format.Field,
) error {
	if asJSON {
		return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
	}

	var row T
	if err := Unmarshal(data, &row); err != nil {
		return err
	}

	return format.Fields(cmd.OutOrStdout(), fields(a, row))
}
