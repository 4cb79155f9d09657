package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// Retention says which backups of a task are kept; the zero value keeps all.
type Retention struct {
	Last    int `cbor:"last,omitempty" json:"last,omitempty"`
	Hourly  int `cbor:"hourly,omitempty" json:"hourly,omitempty"`
	Daily   int `cbor:"daily,omitempty" json:"daily,omitempty"`
	Weekly  int `cbor:"weekly,omitempty" json:"weekly,omitempty"`
	Monthly int `cbor:"monthly,omitempty" json:"monthly,omitempty"`
	Yearly  int `cbor:"yearly,omitempty" json:"yearly,omitempty"`
}

// Check returns an error when a number is out of range.
func (r Retention) Check() error {
	for _, rule := range r.rules() {
		if rule.limit < 0 || rule.limit > 100_000 {
			return InvalidField("retention", "each number must lie between 0 and 100000")
		}
	}

	return nil
}

// keepsAll reports whether the retention keeps all backups.
func (r Retention) keepsAll() bool { return r == Retention{} }

const (
	// defaultLast is how many of the newest backups are kept when Last is not set.
	defaultLast = 3
	// minDeletionAge is how old a backup must be before a retention deletes it.
	minDeletionAge = 24 * time.Hour
)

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
	case before.keepsAll():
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

	if len(parts) == 0 {
		return "all"
	}

	return strings.Join(parts, ", ")
}

// RetentionCandidate is a backup that can be restored, as a retention sees it.
type RetentionCandidate struct {
	StartedAt time.Time
	Complete  bool   // it has no warnings
	Anomaly   bool   // it has a suspicious result that nobody has accepted
	Protected string // what keeps it from being deleted; "" when nothing does
}

// Keep says for each backup of a task, the newest first, why it is kept, such as "daily 3 of
// 7". A backup without reasons is not kept.
//
// It counts backups, not days. Time alone deletes nothing, so a task that makes no new
// backups keeps its old ones. The newest backup is always kept, and so is the newest one
// without warnings: when a folder was not mounted for some time, the backups without it
// must not push out all that have it. For the same reason, all backups are kept while the
// newest one has a suspicious result that nobody has accepted, and a backup with such a
// result counts for no rule.
//
// Days begin and end in zone. A protected backup is kept, and counts for the rules like any
// other.
func (r Retention) Keep(newestFirst []RetentionCandidate, zone *time.Location, now time.Time) [][]string {
	keepsAll := r.keepsAll()
	rules := r.WithDefaults().rules()
	seen := make([]string, len(rules)) // the last period that each rule has counted
	taken := make([]int, len(rules))
	kept := make([][]string, len(newestFirst))
	onHold := len(newestFirst) > 0 && newestFirst[0].Anomaly

	complete := slices.IndexFunc(newestFirst, func(b RetentionCandidate) bool { return b.Complete })
	for i, b := range newestFirst {
		var reasons []string
		if keepsAll {
			reasons = append(reasons, "the retention keeps all")
		}

		for j, rule := range rules {
			period := rule.period(b.StartedAt.In(zone))
			counted := period != "" && period == seen[j]
			if b.Anomaly || taken[j] == rule.limit || counted {
				continue
			}

			seen[j] = period
			taken[j]++
			reasons = append(reasons, fmt.Sprintf("%s %d of %d", rule.name, taken[j], rule.limit))
		}

		if len(reasons) == 0 {
			switch {
			case i == 0:
				reasons = append(reasons, "the newest good one")
			case i == complete:
				reasons = append(reasons, "the newest without warnings")
			case now.Before(b.StartedAt.Add(minDeletionAge)):
				reasons = append(reasons, "less than a day old")
			case onHold:
				reasons = append(reasons, "the newest backup has a suspicious result that nobody has accepted")
			}
		}

		if b.Protected != "" {
			reasons = append(reasons, b.Protected)
		}

		kept[i] = reasons
	}

	return kept
}

// RetentionDecision says whether a backup is kept, and why.
type RetentionDecision struct {
	Backup  *Backup
	Keep    bool
	Reasons []string // such as "daily 3 of 7"; empty when the backup is not kept
}

// ApplyRetention says for each good backup of a task, the newest first, whether a retention keeps
// it at a moment; see [Retention.Keep].
func ApplyRetention(
	r Retention,
	newestFirst []*Backup,
	zone *time.Location,
	at table.Time,
) []RetentionDecision {
	seen := make([]RetentionCandidate, len(newestFirst))
	for i, b := range newestFirst {
		seen[i] = RetentionCandidate{
			StartedAt: b.StartedAt.Time(),
			Complete:  b.Status == Succeeded,
			Anomaly:   b.Anomaly != "",
			Protected: b.ProtectionReason(at),
		}
	}

	kept := make([]RetentionDecision, len(newestFirst))
	for i, reasons := range r.Keep(seen, zone, at.Time()) {
		kept[i] = RetentionDecision{newestFirst[i], len(reasons) > 0, reasons}
	}

	return kept
}
