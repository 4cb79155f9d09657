package spreadsheet

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"
)

// Write writes rows as CSV. A text that a spreadsheet would run as a formula gets an apostrophe in front.
func Write(w io.Writer, rows [][]string) error {
	out := csv.NewWriter(w)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, text := range row {
			cells[i] = asText(text)
		}

		if err := out.Write(cells); err != nil {
			return err
		}
	}

	out.Flush()
	return out.Error()
}

func asText(cell string) string {
	_, err := strconv.ParseFloat(cell, 64)
	if err != nil && strings.IndexAny(strings.TrimLeft(cell, " \t\r\n"), "=+-@") == 0 {
		return "'" + cell
	}

	return cell
}
