package spreadsheet

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// ByteOrderMark at the beginning of a file makes Excel read UTF-8. Most other programs take it for a part of
// the first title.
const ByteOrderMark = "\uFEFF"

// Write writes rows as CSV. A text that a spreadsheet would run as a formula gets an apostrophe in front.
func Write(w io.Writer, rows [][]string) error {
	out := new(bytes.Buffer)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, text := range row {
			// encoding/csv doesn't quote semicolons and tabs, at which some spreadsheets split.
			if cells[i] = asText(text); strings.ContainsAny(text, "\",;\t\r\n") {
				cells[i] = `"` + strings.ReplaceAll(cells[i], `"`, `""`) + `"`
			}
		}

		fmt.Fprintln(out, strings.Join(cells, ","))
	}

	_, err := w.Write(out.Bytes()) // at once, so that no character is split
	return err
}

func asText(cell string) string {
	_, err := strconv.ParseFloat(cell, 64)
	if err != nil && strings.IndexAny(strings.TrimLeft(cell, " \t\r\n"), "=+-@") == 0 {
		return "'" + cell
	}

	return cell
}
