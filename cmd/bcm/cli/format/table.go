package format

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

// Column is a column of a table.
type Column[T any] struct {
	Title      string
	Cell       func(row T) string // returns the cell; "" is shown as a dash
	AlignRight bool               // right-aligned, for numbers
	IsStatus   bool               // a status, shown in colour
	IsOptional bool               // left out if all its cells are empty
}

// plainStyle is a table style without borders, easy to read and to split with awk.
func plainStyle() table.Style {
	return table.Style{
		Name: "plain",
		Box:  table.BoxStyle{PaddingRight: "  ", UnfinishedRow: "…"},
		Format: table.FormatOptions{
			Header: text.FormatUpper,
		},
		Options: table.Options{DoNotColorBordersAndSeparators: true},
	}
}

// Table prints rows as a table.
func Table[T any](w io.Writer, colours bool, columns []Column[T], rows []T) error {
	columns = slices.DeleteFunc(slices.Clone(columns), func(c Column[T]) bool {
		return c.IsOptional && !slices.ContainsFunc(rows, func(row T) bool { return c.Cell(row) != "" })
	})

	out := table.NewWriter()
	out.SetStyle(plainStyle())
	out.SuppressTrailingSpaces()
	head := make(table.Row, 0, len(columns))

	var configs []table.ColumnConfig
	for i, c := range columns {
		head = append(head, c.Title)
		if c.AlignRight {
			configs = append(configs, table.ColumnConfig{
				Number:      i + 1,
				Align:       text.AlignRight,
				AlignHeader: text.AlignRight,
			})
		}
	}

	out.SetColumnConfigs(configs)
	out.AppendHeader(head)

	for _, r := range rows {
		cells := make(table.Row, 0, len(columns))
		for _, c := range columns {
			cell := cmp.Or(Line(c.Cell(r)), "-")
			if c.IsStatus && colours {
				cell = colourStatus(cell)
			}
			cells = append(cells, cell)
		}

		out.AppendRow(cells)
	}

	_, err := io.WriteString(w, out.Render()+"\n")
	return err
}

// Field is one line in the output of a show command.
type Field = struct{ Name, Value string }

// Fields prints fields, one per line, without the empty ones.
func Fields(w io.Writer, fields []Field) error {
	width := 0
	for _, f := range fields {
		if f.Value != "" {
			width = max(width, len(f.Name))
		}
	}

	var b strings.Builder
	for _, f := range fields {
		if f.Value == "" {
			continue
		}
		b.WriteString(f.Name + strings.Repeat(" ", width-len(f.Name)+2))
		b.WriteString(strings.ReplaceAll(Clean(f.Value), "\n", "\n"+strings.Repeat(" ", width+2)) + "\n")
	}

	_, err := io.WriteString(w, b.String())
	return err
}

// JSON prints indented JSON.
func JSON(w io.Writer, v any) error {
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(v)
}

// colourStatus colours a status: green for good, cyan for in progress, yellow for attention, red
// for failed.
func colourStatus(s string) string {
	word, _, _ := strings.Cut(s, " ")
	var colour string
	switch word {
	case "online", "active", "succeeded", "enabled", "valid", "healthy", "ok", "protected", "works":
		colour = "32"
	case "joining", "queued", "assigned", "running":
		colour = "36"
	case "degraded", "draining", "maintenance", "warning", "interrupted", "cancelled", "expired",
		"used", "partial", "at_risk", "unscheduled", "locks_ending", "locks_weakened":
		colour = "33"
	case "offline", "failed", "fails", "lost", "overdue", "unprotected", "unhealthy", "revoked", "denied",
		"invalid", "conflict", "not_found", "unauthorized", "tampered", "no_storage", "unreachable", "check_failed":
		colour = "31"
	default:
		return s
	}

	return "\x1b[" + colour + "m" + s + "\x1b[0m"
}
