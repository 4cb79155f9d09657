package backup

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// explainCommand returns the command that shows how a backup or a job was divided among readers.
func explainCommand(a *command.App, noun string, get command.Request) *cobra.Command {
	var asJSON bool
	argument := strings.ToUpper(noun)
	cmd := &cobra.Command{
		Use:   "explain " + argument,
		Short: "Show how a " + noun + " is divided among readers, or why it isn't",
		Long: "Show how a " + noun + ` is divided among readers, or why it isn't: the work of each reader,
the readers that were refused, the parts that were repeated, and an estimate of what a
further reader would bring. It works while the ` + noun + ` runs and afterwards.`,
		Args: usage.Args(argument),
		RunE: func(cmd *cobra.Command, args []string) error {
			division, data, err := command.Decode[client.Division](get(cmd.Context(), a.API(), args[0]))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			return printDivision(a, cmd, division)
		},
	}

	if noun == "backup" {
		cmd.Short = "Show what decided the time of a backup, and how it is divided among readers"
		cmd.Long += "\nAfterwards it also names the bottleneck: the source, the reader's CPU, a limit or the storage."
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func printDivision(a *command.App, cmd *cobra.Command, d client.Division) error {
	if err := format.Fields(cmd.OutOrStdout(), divisionFields(d)); err != nil {
		return err
	}
	if err := printSection(a, cmd, readerColumns(d.PartsRunning > 0), d.Readers); err != nil {
		return err
	}
	if err := printSection(a, cmd, refusedColumns(), d.Refused); err != nil {
		return err
	}
	if err := printSection(a, cmd, repeatedColumns(), d.Repeated); err != nil {
		return err
	}

	if more := d.PartsRepeated - int64(len(d.Repeated)); more > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "and %s more\n", format.Count(more))
	}

	return nil
}

// printSection prints a table after an empty line, unless it has no rows.
func printSection[T any](a *command.App, cmd *cobra.Command, columns []format.Column[T], rows []T) error {
	if len(rows) == 0 {
		return nil
	}

	fmt.Fprintln(cmd.OutOrStdout())
	return command.Table(a, cmd, columns, rows)
}

func divisionFields(d client.Division) []format.Field {
	times, longest := "", ""
	if t := d.Times; t != nil {
		times = fmt.Sprintf("%s in parts, %s on %s alone",
			secondsText(t.PartsSeconds), secondsText(t.SerialSeconds), d.Node)
		if t.LongestPart != "" {
			longest = format.Line(t.LongestPart) + ", " + secondsText(t.LongestPartSeconds)
		}
	}

	further := d.FurtherReader.Text
	if next := format.Value(d.FurtherReader.Command); next != "" {
		further += "\n" + next
	}

	var fields []format.Field
	if b := d.Bottleneck; b != nil {
		fields = []format.Field{{"Bottleneck", b.Text}, {"To be faster", b.Advice}}
	}

	return append(fields, []format.Field{
		{"Divided", format.YesNo(d.Divided)},
		{"Reason", d.Reason},
		{"Readers allowed", ReadersText(d.RequestedReaders)},
		{"Parts", partCountsText(d)},
		{"Time", times},
		{"Longest part", longest},
		{"Further reader", further},
	}...)
}

// partCountsText returns the numbers of parts by their state, or "" for an undivided run.
func partCountsText(d client.Division) string {
	if !d.Divided {
		return ""
	}

	text := fmt.Sprintf("%d of %d done", d.PartsDone, d.Parts)
	if d.PartsRunning > 0 {
		text += fmt.Sprintf(", %d running", d.PartsRunning)
	}
	if d.PartsFailed > 0 {
		text += fmt.Sprintf(", %d not completed", d.PartsFailed)
	}

	return text
}

func secondsText(seconds float64) string {
	return format.Elapsed(time.Duration(seconds * float64(time.Second)))
}

// readerColumns returns the columns of readers, with their current parts if any part is running.
func readerColumns(running bool) []format.Column[client.Reader] {
	number := func(title string, cell func(r client.Reader) string) format.Column[client.Reader] {
		return format.Column[client.Reader]{
			Title:      title,
			Cell:       cell,
			AlignRight: true,
		}
	}

	columns := []format.Column[client.Reader]{
		{Title: "reader", Cell: func(r client.Reader) string { return r.Node }},
		number("parts", func(r client.Reader) string { return format.Count(r.Parts) }),
		number("files", func(r client.Reader) string { return format.Count(r.Files) }),
		number("size", func(r client.Reader) string { return format.Size(r.Bytes) }),
		number("rate", func(r client.Reader) string { return format.Size(r.Rate) + "/s" }),
		number("busy", func(r client.Reader) string { return secondsText(r.BusySeconds) }),
	}
	if running {
		columns = append(columns, format.Column[client.Reader]{Title: "current part", Cell: currentPartText})
	}

	return columns
}

func currentPartText(r client.Reader) string {
	part := r.CurrentPart
	switch {
	case part == nil:
		return ""
	case part.Percent != nil:
		return fmt.Sprintf("%s (%d%%)", part.Name, *part.Percent)
	}

	return part.Name
}

func refusedColumns() []format.Column[client.RefusedReader] {
	return []format.Column[client.RefusedReader]{
		{Title: "refused reader", Cell: func(r client.RefusedReader) string { return r.Node }},
		{Title: "reason", Cell: func(r client.RefusedReader) string { return r.Reason }},
	}
}

func repeatedColumns() []format.Column[client.RepeatedPart] {
	return []format.Column[client.RepeatedPart]{
		{Title: "repeated part", Cell: func(p client.RepeatedPart) string { return p.Name }},
		{
			Title:      "number",
			Cell:       func(p client.RepeatedPart) string { return strconv.FormatInt(p.Number, 10) },
			AlignRight: true,
		},
		{Title: "taken from", Cell: func(p client.RepeatedPart) string { return p.Node }},
		{Title: "reason", Cell: func(p client.RepeatedPart) string { return p.Reason }},
	}
}

// dividedText summarises a divided backup or job for its show command, and is "" for others.
func dividedText(noun, id string, d *client.DivisionSummary) string {
	if d == nil {
		return ""
	}

	return fmt.Sprintf("%s; see bcm %s explain %s", command.PartsText(d), noun, id)
}
