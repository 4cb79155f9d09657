package alerttype

import (
	"fmt"
	"slices"

	"bcm/spelling"
)

// Type is a type of alert.
type Type struct {
	Name    string
	Section Section
	Meaning string
	Remedy  string
}

// Section is the part of the daily report that covers an alert.
type Section int

// The sections of the daily report.
const (
	Other Section = iota
	Clients
	Space
)

// All returns all types, sorted by name.
func All() []Type { return slices.Clone(all) }

// Completions returns the name and the meaning of each type, separated by a tab, for shells.
func Completions() (lines []string) {
	for _, t := range all {
		lines = append(lines, t.Name+"\t"+t.Meaning)
	}

	return lines
}

// Named returns the type with a name.
func Named(name string) (Type, bool) {
	i := slices.IndexFunc(all, func(t Type) bool { return t.Name == name })
	if i < 0 {
		return Type{}, false
	}

	return all[i], true
}

// Check returns an error that suggests the nearest type if a name is unknown. Names in stored are
// always accepted, so that a receiver that was saved with a misspelt type can still be changed.
func Check(names, stored []string) error {
	for _, name := range names {
		_, ok := Named(name)
		if ok || slices.Contains(stored, name) {
			continue
		}

		name = fmt.Sprintf("%.64s", name) // bounds the work
		nearest := slices.MinFunc(all, func(a, b Type) int {
			return spelling.Distance(name, a.Name) - spelling.Distance(name, b.Name)
		})

		return fmt.Errorf("%q is not a type of alert; did you mean %q?", name, nearest.Name)
	}

	return nil
}
