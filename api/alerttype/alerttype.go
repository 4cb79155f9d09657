package alerttype

import (
	"fmt"
	"slices"

	"bcm/internal/spelling"
)

// Name identifies a type of alert.
type Name string

// Type describes a type of alert.
type Type struct {
	Name    Name
	Traits  Trait
	Meaning string
	Remedy  string
}

// Trait is a set of properties of a type.
type Trait int

// The traits.
const (
	// Clients and Space are the sections of the daily report that cover an alert.
	Clients Trait = 1 << iota
	Space
	// Heals means that a grid may have the alert just because it was off, or because its machines and
	// services start one after the other.
	Heals
)

// All returns all types, sorted by name.
func All() []Type { return slices.Clone(all) }

// Has reports whether the type with a name has a trait.
func Has(name string, trait Trait) bool {
	return slices.ContainsFunc(all, func(t Type) bool { return t.Name.Is(name) && t.Traits&trait != 0 })
}

// Is compares the name with one from the API or the state.
func (n Name) Is(name string) bool { return string(n) == name }

// Completions returns the name and the meaning of each type, separated by a tab, for shells.
func Completions() (lines []string) {
	for _, t := range all {
		lines = append(lines, string(t.Name)+"\t"+t.Meaning)
	}

	return lines
}

// Check returns an error that suggests the nearest type if a name is unknown. Names in stored are
// always accepted, so that a receiver that was saved with a misspelt type can still be changed.
func Check(names, stored []string) error {
	for _, name := range names {
		if slices.ContainsFunc(all, func(t Type) bool { return t.Name.Is(name) }) || slices.Contains(stored, name) {
			continue
		}

		name = fmt.Sprintf("%.64s", name) // bounds the work
		nearest := slices.MinFunc(all, func(a, b Type) int {
			return spelling.Distance(name, string(a.Name)) - spelling.Distance(name, string(b.Name))
		})

		return fmt.Errorf("%q is not a type of alert; did you mean %q?", name, nearest.Name)
	}

	return nil
}
