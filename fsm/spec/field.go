package spec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// Field is a setting. Its value is a text, a number, a bool, a duration, a list, labels, further [Fields], or one of
// the types below.
type Field struct {
	Name  string
	Value any
}

// Fields are the settings of an object, in the order of the export.
type Fields []Field

// Whole has fields that mislead one by one, and a text for all of them.
type Whole struct {
	Fields
	Text string
}

// Secret is a sealed value or a hash. An audit row only says that it has changed, and the export leaves it out.
type Secret string

// Bytes is a size.
type Bytes int64

// Compare returns the differences between two descriptions of one object. An approval stores them, and they count
// in the digest there, so the description of a field that can need an approval may only change with a new format.
func Compare(before, after Fields) []fsm.FieldChange { return compare(nil, "", before, after) }

func compare(changes []fsm.FieldChange, prefix string, before, after Fields) []fsm.FieldChange {
	for i := range min(len(before), len(after)) {
		name, old := after[i].Name, before[i].Value

		switch now := after[i].Value.(type) {
		case Fields:
			changes = compare(changes, prefix+name+".", old.(Fields), now)
		case Secret:
			if old != now {
				renewed := strings.Replace(Text(now), "(", "(new ", 1)
				changes = append(changes, fsm.FieldChange{Field: prefix + name, Old: Text(old), New: renewed})
			}
		default:
			if !reflect.DeepEqual(old, now) && Text(old) != Text(now) {
				changes = append(changes, fsm.FieldChange{Field: prefix + name, Old: Text(old), New: Text(now)})
			}
		}
	}

	return changes
}

// Text writes a value as a flag would take it; "" stands for none.
func Text(value any) string {
	switch value := value.(type) {
	case Whole:
		return value.Text
	case Secret:
		return unlessZero(value, "(secret)")
	case Bytes:
		return unlessZero(value, bytesize.Exact(int64(value)))
	case time.Duration:
		return unlessZero(value, ShortDuration(value))
	case table.Time:
		return unlessZero(value, value.Time().Format(time.RFC3339))
	case []string:
		return strings.Join(value, ", ")
	case []calendar.Rule:
		return Text(each(value, RuleText))
	case []fsm.Bandwidth:
		return Text(each(value, limitText))
	case map[string]string:
		return Text(each(slices.Sorted(maps.Keys(value)), func(key string) string { return key + "=" + value[key] }))
	}

	return fmt.Sprint(value)
}

// ShortDuration writes two hours as 2h.
func ShortDuration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

func unlessZero[T comparable](value T, text string) string {
	if value == *new(T) {
		return ""
	}
	return text
}

func each[T any](items []T, text func(T) string) (all []string) {
	for _, item := range items {
		all = append(all, text(item))
	}
	return all
}

func nameOf[T any](t *fsm.Tables, rows table.Table[T], id string) string {
	return fsm.NameOf(t.Tombstones, rows, id)
}

func namesOf[T any](t *fsm.Tables, rows table.Table[T], ids []string) []string {
	return table.SortedSet(each(ids, func(id string) string { return nameOf(t, rows, id) }))
}

// fingerprint stands for a long public text.
func fingerprint(text string) string {
	return unlessZero(text, fmt.Sprintf("%.4x", table.Digest([]byte(text))))
}
