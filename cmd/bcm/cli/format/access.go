package format

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"bcm/api/client"
)

// AccessChanges prints who gains or loses what, and where. Notes follow the table, each only once.
func AccessChanges(w io.Writer, changes []client.AccessChange) error {
	if len(changes) == 0 {
		return nil
	}

	var notes []string
	for _, c := range changes {
		if c.Note != nil && !slices.Contains(notes, *c.Note) {
			notes = append(notes, *c.Note)
		}
	}

	err := Table(w, false, []Column[client.AccessChange]{
		{Title: "who", Cell: func(c client.AccessChange) string {
			return strings.TrimPrefix(c.Kind+" "+c.Name, "user ")
		}},
		{Title: "where", Cell: func(c client.AccessChange) string { return c.Server }},
		{Title: "before", Cell: func(c client.AccessChange) string { return c.Before }},
		{Title: "after", Cell: func(c client.AccessChange) string { return c.After }},
		{Title: "gains", Cell: func(c client.AccessChange) string {
			text := strings.Join(c.Gains, ", ")
			if c.Note != nil {
				text += fmt.Sprintf(" [%d]", slices.Index(notes, *c.Note)+1)
			}
			return text
		}},
		{Title: "losses", Cell: func(c client.AccessChange) string { return strings.Join(c.Losses, ", ") }},
	}, changes)

	for i, note := range notes {
		fmt.Fprintf(w, "[%d] %s\n", i+1, Line(note))
	}

	return err
}
