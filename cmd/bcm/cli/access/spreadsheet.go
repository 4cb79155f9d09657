package access

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"bcm/cmd/bcm/cli/usage"
)

// sheetRow is a row of a table, with its cells by column name.
type sheetRow struct {
	line  int // line number in the file
	cells map[string]string
}

// readSheet parses a table saved by a spreadsheet. The separator is a comma, semicolon or
// tab, depending on the language. A title above the table, comments, and empty rows and columns
// are ignored. See [columnName] for the headings.
func readSheet(text []byte, warn func(string), known ...string) (rows []sheetRow, err error) {
	table, comma := findTable(string(text), known)
	r := csv.NewReader(strings.NewReader(table))
	r.Comma = comma
	r.FieldsPerRecord = -1 // checked below, with a clearer message

	head, err := readHeadings(r, warn, known)
	if err != nil {
		return nil, err
	}
	if len(head) > 0 && head[0] == "name" {
		r.Comment = '#' // a name can't contain #, but a password can
	}

	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		if strings.TrimSpace(strings.Join(cells, "")) == "" {
			continue
		}

		row := sheetRow{cells: make(map[string]string)}
		row.line, _ = r.FieldPos(0)
		if len(cells) < len(head) {
			return nil, fmt.Errorf("line %d has only %d of %d columns", row.line, len(cells), len(head))
		}

		for i, cell := range cells {
			if i < len(head) && head[i] != "" {
				row.cells[head[i]] = cell
			} else if strings.TrimSpace(cell) != "" {
				return nil, fmt.Errorf("line %d: column %d has no heading", row.line, i+1)
			}
		}

		delete(row.cells, ignoredColumn)
		rows = append(rows, row)
	}
}

// findTable returns the text with empty lines in place of the titles and comments above the
// headings, so that line numbers stay the same. It also returns the separator.
func findTable(text string, known []string) (table string, comma rune) {
	lines := strings.SplitAfter(text, "\n")

	for i, line := range lines[:min(len(lines), maxTitleLines)] {
		for _, comma := range ",;\t|" {
			isData := func(above string) bool {
				return !strings.HasPrefix(above, "#") && len(filledCells(above, comma)) > 1
			}

			headings := strings.TrimPrefix(line, "#")
			if isHeadings(filledCells(headings, comma), known) && !slices.ContainsFunc(lines[:i], isData) {
				return strings.Repeat("\n", i) + headings + strings.Join(lines[i+1:], ""), comma
			}
		}
	}

	return text, detectSeparator(text) // readHeadings reports the error
}

// maxTitleLines is how far down in a file the headings may be.
const maxTitleLines = 100

// filledCells returns the cells of a line that are not empty.
func filledCells(line string, comma rune) []string {
	r := csv.NewReader(strings.NewReader(line))
	r.Comma, r.LazyQuotes = comma, true
	cells, _ := r.Read() // a line that can't be read has none

	return slices.DeleteFunc(cells, func(cell string) bool { return strings.TrimSpace(cell) == "" })
}

// isHeadings reports whether at least two cells name known columns.
func isHeadings(cells, known []string) bool {
	unknown := func(cell string) bool { return !slices.Contains(known, columnName(cell)) }

	return len(slices.DeleteFunc(cells, unknown)) > 1
}

// columnAliases has the headings that directories and people use, without spaces and punctuation.
var columnAliases = map[string]string{
	"user":           "name",
	"username":       "name",
	"login":          "name",
	"samaccountname": "name",
	"fullname":       "full_name",
	"displayname":    "full_name",
	"mail":           "email",
	"emailaddress":   "email",
	"group":          "groups",
	"active":         "enabled",
}

// columnName returns the column that a heading stands for. Letter case, spaces, hyphens and
// underscores don't matter.
func columnName(heading string) string {
	bare := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || r == '-' || r == '_' {
			return -1
		}

		return unicode.ToLower(r)
	}, heading)

	return cmp.Or(columnAliases[bare], bare)
}

// detectSeparator detects the separator: usually the most frequent one in the first line that has
// any.
func detectSeparator(text string) rune {
	for line := range strings.Lines(text) {
		candidate, ok := strings.CutPrefix(strings.TrimSpace(line), "sep=")
		if ok && len(candidate) == 1 { // a hint for Excel
			return rune(candidate[0])
		}

		mostFrequent := ','
		for _, candidate := range ";\t" {
			if strings.Count(line, string(candidate)) > strings.Count(line, string(mostFrequent)) {
				mostFrequent = candidate
			}
		}

		if strings.ContainsRune(line, mostFrequent) {
			return mostFrequent
		}
	}

	return ','
}

// ignoredColumn is the name of all columns that mean nothing to the reader.
const ignoredColumn = "-"

// restricting matches columns that can't be ignored, because a locked account would come out enabled.
var restricting = regexp.MustCompile(`disable|lock|inactive|suspend|expire|status|accountcontrol`)

// readHeadings returns the column names, or none if there is no table. Lines with at most one
// cell above them are skipped.
func readHeadings(r *csv.Reader, warn func(string), known []string) ([]string, error) {
	var head []string
	for filled := 0; filled < 2; {
		var err error
		if head, err = r.Read(); errors.Is(err, io.EOF) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}

		filled = 0
		for _, cell := range head {
			if strings.TrimSpace(cell) != "" {
				filled++
			}
		}
	}

	line, _ := r.FieldPos(0)
	for i, column := range head {
		name := columnName(column)
		isUnknown, hint := name != "" && !slices.Contains(known, name), usage.DidYouMean(name, known, "")

		switch {
		case isUnknown && (hint != "" || restricting.MatchString(name)):
			return nil, fmt.Errorf("line %d: unknown column %q%s; the columns are %s",
				line, column, hint, strings.Join(known, ", "))
		case isUnknown:
			warn(fmt.Sprintf("the column %q is ignored; the known ones are %s", column, strings.Join(known, ", ")))
			name = ignoredColumn
		case name != "" && slices.Contains(head[:i], name):
			return nil, fmt.Errorf("line %d: column %s appears twice, the second time as %q; remove or rename one",
				line, name, column)
		}

		head[i] = name
	}

	return head, nil
}
