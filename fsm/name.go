package fsm

import (
	"slices"
	"strconv"
	"strings"

	"bcm/fsm/table"

	"golang.org/x/text/unicode/norm"
)

// checkNewName returns an error when a command gives an object a name that could be
// mistaken for something else. It is called before an entry is made, never when one is
// applied, so that existing logs and states with such names stay valid.
func checkNewName(cmd Command) error {
	c, ok := cmd.(namer)
	if !ok {
		return nil
	}
	_, made := cmd.(*CreateGroup)
	_, changed := cmd.(*UpdateGroup)
	if name := c.newName(); (made || changed) && isServerGroup(name) {
		return invalidField("name", "must not be %s: every SEP sesam server has a group of that name, with its own rights", name)
	}
	return checkMistakable(c.newName())
}

// checkMistakable returns an error for a name that the command line would take for
// something else.
func checkMistakable(name string) error {
	switch {
	case strings.HasPrefix(name, "-"):
		return invalidField("name", "must not begin with -, like the flags of commands")
	case name == "*":
		return invalidField("name", "must not be *, which stands for all")
	}
	return nil
}

// CheckName returns an error if a command gives an object a name that looks like that of another
// object: "Ada" and "ada", or the two ways to store "ü". It is called before an entry gets into the
// log, never when one is applied, so that existing objects with such names stay valid.
func (v *View) CheckName(cmd Command) error {
	switch c := cmd.(type) {
	case *CreateUser:
		return checkLookalike(v.Users, "user", c.ID, c.Name)
	case *CreateGroup:
		return checkLookalike(v.Groups, "group", c.ID, c.Name)
	case *UpdateGroup:
		return checkLookalike(v.Groups, "group", c.ID, c.newName())
	case *CreateClient:
		return checkLookalike(v.Clients, "client", c.ID, c.Name)
	case *UpdateClient:
		return checkLookalike(v.Clients, "client", c.ID, c.newName())
	case *CreateToken: // may enrol a new client
		return checkLookalike(v.Clients, "client", "", c.newName())
	case *CreateTask:
		return checkLookalike(v.Tasks, "task", c.ID, c.Name)
	case *UpdateTask:
		return checkLookalike(v.Tasks, "task", c.ID, c.newName())
	case *CreateSchedule:
		return checkLookalike(v.Schedules, "schedule", c.ID, c.Name)
	case *UpdateSchedule:
		return checkLookalike(v.Schedules, "schedule", c.ID, c.newName())
	}
	return nil
}

// checkLookalike returns an error if a name looks like that of a row with another id. Equal names
// are left to [checkNameFree], and a row may keep its name.
func checkLookalike[T any](t Table[T], noun, id, name string) error {
	if row, ok := t.Get(id); name == "" || ok && t.Label(row) == name {
		return nil
	}
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		like := form.String(name)
		for _, down := range []bool{false, true} { // names that differ only in case are neighbours in this index
			for _, row := range t.Walk(table.SortedIndex, down, &table.Position{Key: table.Folded(like)}) {
				other := t.Label(row)
				if !strings.EqualFold(other, like) {
					break
				}
				if other != name && t.Meta(row).ID != id {
					return &Error{Code: Conflict, Message: noun + " " + other + " exists already, and the name " + name + " looks the same",
						Fields: []FieldError{{Field: "name", Message: "looks like " + other}}}
				}
			}
		}
	}
	return nil
}

// namer is a command that gives an object a name.
type namer interface {
	newName() string // "" when the name stays
}

// valueOf returns the value of an optional field, the zero value when it has none.
func valueOf[T any](o Opt[T]) (value T) {
	set(&value, o)
	return value
}

// sorted returns a sorted copy without duplicates.
func sorted[S ~string](names []S) []S {
	s := slices.Clone(names)
	slices.Sort(s)
	return slices.Compact(s)
}

// Opt is an optional field of a change; nil keeps the current value.
type Opt[T any] = *T

// set assigns the new value to *to, if there is one.
func set[T any](to *T, from Opt[T]) {
	if from != nil {
		*to = *from
	}
}

// Count formats a number for people, with its digits in groups of three.
func Count(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Plural returns texts such as "1 backup" and "2 backups".
func Plural[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Count(int64(n)) + " " + noun
}
