package model

import (
	"time"

	"bcm/fsm/table"
)

// TimeOrNil converts a time for JSON; the zero time becomes null.
func TimeOrNil(t table.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	at := t.Time()
	return &at
}

// FormatDuration formats a duration; 0 becomes "".
func FormatDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// List returns the list, or an empty one for nil, so that JSON never has null.
func List[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// Labels returns the labels, or an empty map for nil, so that JSON never has null.
func Labels(m map[string]string) map[string]string {
	if m == nil {
		return map[string]string{}
	}
	return m
}
