package report

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// row is a day or a task with its figures.
type row struct {
	title string
	client.Figures
}

// figureColumns returns the columns of a table of figures. title is that of the first one.
func figureColumns(title string) []format.Column[row] {
	number := func(title string, write func(int64) string, value func(r row) int64) format.Column[row] {
		return format.Column[row]{
			Title:      title,
			Cell:       func(r row) string { return format.NonZero(value(r), write) },
			AlignRight: true,
		}
	}

	return []format.Column[row]{
		{Title: title, Cell: func(r row) string { return r.title }},
		number("due", format.Count, func(r row) int64 { return r.Due }),
		number("good", format.Count, func(r row) int64 { return r.Good }),
		number("incomplete", format.Count, func(r row) int64 { return format.Value(r.Incomplete) }),
		number("suspicious", format.Count, func(r row) int64 { return r.Suspicious }),
		number("failed", format.Count, func(r row) int64 { return r.Failed }),
		number("missed", format.Count, func(r row) int64 { return r.Missed }),
		number("duration", seconds, func(r row) int64 { return r.Seconds }),
		number("new", format.Size, func(r row) int64 { return r.NewBytes }),
		number("size", format.Size, func(r row) int64 { return r.Size }),
		number("growth", signedSize, func(r row) int64 { return r.Growth }),
	}
}

func seconds(n int64) string { return format.Elapsed(time.Duration(n) * time.Second) }

func signedSize(n int64) string {
	if n < 0 {
		return "-" + format.Size(-n)
	}
	return "+" + format.Size(n)
}

// warnIfIncomplete says that the figures before an upgrade lack something.
func warnIfIncomplete(cmd *cobra.Command, since *time.Time) {
	if since != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "before %s, only the backups that were still listed on that day count\n",
			since.UTC().Format(time.DateOnly))
	}
}
