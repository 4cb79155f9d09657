package fsm

import (
	"fmt"
	"strings"
	"time"
)

// Retention says which backups of a task are kept; the zero value keeps all.
type Retention struct {
	Last    int `cbor:"last,omitempty" json:"last,omitempty"`
	Hourly  int `cbor:"hourly,omitempty" json:"hourly,omitempty"`
	Daily   int `cbor:"daily,omitempty" json:"daily,omitempty"`
	Weekly  int `cbor:"weekly,omitempty" json:"weekly,omitempty"`
	Monthly int `cbor:"monthly,omitempty" json:"monthly,omitempty"`
	Yearly  int `cbor:"yearly,omitempty" json:"yearly,omitempty"`

	// LogHours is how far back from its newest backup a database can be restored to any moment.
	LogHours int `cbor:"log_hours,omitempty" json:"log_hours,omitempty" since:"15"`
}

// Check returns an error when a number is out of range.
func (r Retention) Check() error {
	for _, rule := range append(r.rules(), retentionRule{limit: r.LogHours}) {
		if rule.limit < 0 || rule.limit > 100_000 {
			return InvalidField("retention", "each number must lie between 0 and 100000")
		}
	}

	return nil
}

// keepsAll reports whether the retention keeps all backups.
func (r Retention) keepsAll() bool { return r == Retention{} }

// defaultLast is how many of the newest backups are kept when Last is not set.
const defaultLast = 3

// retentionRule keeps the newest backup of each period, for a number of periods.
type retentionRule struct {
	name   string
	limit  int
	period func(time.Time) string // the period of a time; "" counts each backup by itself
}

func (r Retention) rules() []retentionRule {
	return []retentionRule{
		{"last", r.Last, func(time.Time) string { return "" }},
		{"hourly", r.Hourly, func(t time.Time) string { return t.UTC().Format("2006-01-02 15") }},
		{"daily", r.Daily, func(t time.Time) string { return t.Format("2006-01-02") }},
		{"weekly", r.Weekly, func(t time.Time) string {
			y, w := t.ISOWeek()
			return fmt.Sprint(y, "/", w)
		}},
		{"monthly", r.Monthly, func(t time.Time) string { return t.Format("2006-01") }},
		{"yearly", r.Yearly, func(t time.Time) string { return t.Format("2006") }},
	}
}

// KeepsLess reports whether there may be backups that the previous retention kept and this
// one does not.
func (r Retention) KeepsLess(before Retention) bool {
	switch {
	case r.keepsAll():
		return false
	case before.keepsAll(), r.LogHours < before.LogHours:
		return true
	}

	old := before.rules()
	for i, now := range r.rules() {
		if now.limit < old[i].limit {
			return true
		}
	}

	return false
}

// WithDefaults returns the retention with the number of newest backups that it really keeps.
func (r Retention) WithDefaults() Retention {
	if !r.keepsAll() && r.Last == 0 {
		r.Last = defaultLast
	}

	return r
}

// String returns a text such as "7 daily, 4 weekly".
func (r Retention) String() string {
	var parts []string
	for _, rule := range r.rules() {
		if rule.limit > 0 {
			parts = append(parts, fmt.Sprint(rule.limit, " ", rule.name))
		}
	}

	switch {
	case r.LogHours%24 != 0:
		parts = append(parts, Plural(r.LogHours, "hour")+" of log")
	case r.LogHours != 0:
		parts = append(parts, Plural(r.LogHours/24, "day")+" of log")
	case len(parts) == 0:
		return "all"
	}

	return strings.Join(parts, ", ")
}
