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

	changes, members := mergeEqual(changes)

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
	for _, line := range members {
		fmt.Fprintln(w, Line(line))
	}

	return err
}

// Grouped returns the items with equal keys together, in the order of their first ones.
func Grouped[T any](items []T, keyOf func(T) string) (groups [][]T) {
	positions := make(map[string]int)
	for _, item := range items {
		key := keyOf(item)
		if _, isKnown := positions[key]; !isKnown {
			positions[key] = len(groups)
			groups = append(groups, nil)
		}

		groups[positions[key]] = append(groups[positions[key]], item)
	}

	return groups
}

// Names returns the names of some items, separated by commas.
func Names[T any](items []T, nameOf func(T) string) string {
	var names []string
	for _, item := range items {
		names = append(names, nameOf(item))
	}

	return strings.Join(names, ", ")
}

// mergeEqual makes one row of those that differ only in their people, and then of those that differ only in their
// servers. members has a line for each row with too many people for a cell.
func mergeEqual(changes []client.AccessChange) (merged []client.AccessChange, members []string) {
	const maxInCell = 3
	effect := func(c client.AccessChange) string {
		return fmt.Sprintf("%q", []any{c.Kind, c.Before, c.After, c.Gains, c.Losses, Value(c.Note)})
	}

	var byServer []client.AccessChange
	counts := make(map[string]int)
	for _, rows := range Grouped(changes, func(c client.AccessChange) string { return effect(c) + c.Server }) {
		row := rows[0]
		row.Name = Names(rows, func(c client.AccessChange) string { return c.Name })
		counts[row.Name] = len(rows)
		byServer = append(byServer, row)
	}

	for _, rows := range Grouped(byServer, func(c client.AccessChange) string { return effect(c) + c.Name }) {
		row := rows[0]
		row.Server = Names(rows, func(c client.AccessChange) string { return c.Server })

		if n := counts[row.Name]; n > maxInCell {
			first, _, _ := strings.Cut(row.Name, ", ")
			label := first + " and " + Plural(n-1, "other")
			members = append(members, label+": "+row.Name)
			row.Name = label
		}

		merged = append(merged, row)
	}

	return merged, slices.Compact(members)
}
