package fsmtest

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// SortedByKey ranges over a map in the order of its keys.
func SortedByKey[V any](m map[string]V) func(yield func(string, V) bool) {
	return func(yield func(string, V) bool) {
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}

// Rows returns the fields of all rows, apart from the audit trail, the stored answers, and
// fields that change with every entry.
func Rows(v *fsm.View) map[string]map[string]any {
	all := make(map[string]map[string]any)
	for _, t := range v.List() {
		if t.Name() == "events" || t.Name() == "requests" {
			continue
		}

		_ = t.Each(func(row any) error {
			fields := make(map[string]any)
			if err := table.Decode(table.MustEncode(row), &fields); err != nil {
				return err
			}

			id := fmt.Sprint(fields["id"])
			for _, name := range []string{"id", "index", "created_at", "updated_at"} {
				delete(fields, name)
			}

			all[t.Name()+"/"+id] = fields
			return nil
		})
	}

	return all
}

// Difference describes line by line how two states differ: "+ users/u1 email=…, name=…", "-
// users/u1", "~ users/u1 enabled: true → false".
func Difference(was, is map[string]map[string]any) []string {
	var lines []string
	for id := range SortedByKey(was) {
		if is[id] == nil {
			lines = append(lines, "- "+id)
		}
	}

	for id, fields := range SortedByKey(is) {
		var said []string
		for name, value := range SortedByKey(fields) {
			switch old, ok := was[id][name]; {
			case was[id] == nil:
				said = append(said, name+"="+plain(value))
			case !ok || plain(old) != plain(value):
				said = append(said, name+": "+plain(old)+" → "+plain(value))
			}
		}

		for name, value := range SortedByKey(was[id]) {
			if _, ok := fields[name]; !ok {
				said = append(said, name+": "+plain(value)+" → <nil>")
			}
		}

		switch {
		case was[id] == nil:
			lines = append(lines, "+ "+id+" "+strings.Join(said, ", "))
		case len(said) > 0:
			lines = append(lines, "~ "+id+" "+strings.Join(said, ", "))
		}
	}

	return lines
}

func plain(value any) string {
	switch v := value.(type) {
	case []byte:
		if s := string(v); strings.ToValidUTF8(s, "") == s {
			return s
		}
		return hex.EncodeToString(v)
	case uint64:
		if table.Time(v) > StartTime-table.Time(time.Hour) {
			return table.Time(v).Time().Format("15:04:05")
		}
	}

	return fmt.Sprint(value)
}
