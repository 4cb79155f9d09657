package fsm

import (
	"fmt"
	"slices"
	"time"

	"bcm/fsm/table"
)

// minDeletionAge is how old a backup must be before a retention deletes it.
const minDeletionAge = 24 * time.Hour

// RetentionCandidate is a backup that can be restored, as a retention sees it.
type RetentionCandidate struct {
	StartedAt time.Time
	Complete  bool   // it has no warnings
	Anomaly   bool   // it has a suspicious result
	Protected string // what keeps it from being deleted; "" when nothing does

	// A pointer, so that programs can still compare candidates. nil if the backup lacks nothing.
	omissions   *Omissions
	sparedUntil table.Time
	passedCheck bool
	log         logSpans
	proved      bool
	isReference bool // see [namedByFindings]
	isEvidence  bool // see [keptAfterFindings]
	adopted     bool // its omissions and doubts are not known
}

// displaces reports whether a backup may take the place of older ones.
func (c RetentionCandidate) displaces() bool { return !c.Anomaly && c.sparedUntil == 0 && !c.adopted }

// Keep says for each backup of a task, the newest first, why it is kept, such as "daily 3 of
// 7". A backup without reasons is not kept. Days begin and end in zone.
//
// It counts backups, not days. Time alone deletes nothing, so a task that makes no new
// backups keeps its old ones.
//
// Each backup is judged only by the newer ones that may displace it. So a doubt about a backup
// shortens neither its own life nor that of any other.
func (r Retention) Keep(newestFirst []RetentionCandidate, zone *time.Location, now time.Time) [][]string {
	newer := newerBackups{lack: Omissions{{Path: "/"}}, logs: map[string]keptLog{}}
	for _, rule := range r.WithDefaults().rules() {
		newer.counts = append(newer.counts, ruleCount{retentionRule: rule})
	}

	kept := make([][]string, len(newestFirst))
	for i, b := range newestFirst {
		b.StartedAt = b.StartedAt.In(zone)
		reasons := newer.leavePlaces(b)
		if r.wantsLogOf(b, newestFirst[0]) && !newer.haveLogOf(b.log) {
			reasons = append(reasons, "has a part of the log")
		}

		switch unique := newer.lackFrom(b); {
		case len(reasons) > 0:
		case r.keepsAll():
			reasons = []string{"the retention keeps all"}
		case b.Complete && !newer.hasComplete:
			reasons = []string{"the newest without warnings"}
		case len(unique) > 0:
			reasons = []string{"newer ones lack " + unique.String()}
		case b.omissions == nil && !newer.hasWhole:
			reasons = []string{"the newest that lacks nothing"}
		case b.passedCheck && !newer.hasChecked:
			reasons = []string{"the newest that has passed a check"}
		case b.isReference:
			reasons = []string{"has files that later ones have lost or encrypted"}
		case b.isEvidence:
			reasons = []string{"may have files that later ones lack, and stays for 30 days"}
		case now.Before(b.StartedAt.Add(minDeletionAge)):
			reasons = []string{"less than a day old"}
		case newestFirst[0].Anomaly:
			reasons = []string{"the newest backup has a suspicious result"}
		case b.sparedUntil != 0:
			reasons = []string{b.whySpared()}
		}

		if b.Protected != "" {
			reasons = append(reasons, b.Protected)
		}

		kept[i] = reasons
		if b.displaces() {
			newer.add(b)
		}
		if b.displaces() && b.proved && len(reasons) > 0 {
			newer.addLog(b.log)
		}
	}

	return kept
}

func (c RetentionCandidate) whySpared() string {
	if c.adopted {
		return fmt.Sprintf("adopted, and spared until %s", c.sparedUntil)
	}
	return fmt.Sprintf("undeleted, and spared until %s", c.sparedUntil)
}

// wantsLogOf reports whether a log is recent enough by the cluster's clock, or by the database's if that was right.
func (r Retention) wantsLogOf(b, newest RetentionCandidate) bool {
	age := newest.StartedAt.Sub(b.StartedAt)
	if b.log.trusted != (Span{}) {
		age = min(age, newest.log.covered.To.Sub(b.log.covered.To))
	}

	return r.LogHours > 0 && b.log.covered != Span{} && age <= time.Duration(r.LogHours)*time.Hour
}

// newerBackups sums up the backups that may displace the next older one.
type newerBackups struct {
	counts      []ruleCount
	lack        Omissions // what all of them lack
	hasComplete bool      // one of them has no warnings
	hasWhole    bool      // one of them lacks nothing
	hasChecked  bool      // one of them has passed a check

	logs map[string]keptLog // of those that are kept, by history
}

// logSpans says which times the log of a backup has; see [Backup.Trusted].
type logSpans struct {
	history          string
	covered, trusted Span
}

type keptLog struct{ covered, trusted Spans }

func (n *newerBackups) haveLogOf(b logSpans) bool {
	kept := n.logs[b.history]
	return kept.covered.Contain(b.covered) && (b.trusted == Span{} || kept.trusted.Contain(b.trusted))
}

func (n *newerBackups) addLog(b logSpans) {
	kept := n.logs[b.history]
	n.logs[b.history] = keptLog{kept.covered.With(b.covered), kept.trusted.With(b.trusted)}
}

// leavePlaces names the places in the rules that are left for a backup.
func (n *newerBackups) leavePlaces(b RetentionCandidate) (places []string) {
	for _, c := range n.counts {
		if c.take(b) { // on a copy
			places = append(places, fmt.Sprintf("%s %d of %d", c.name, c.taken, c.limit))
		}
	}

	return places
}

// lackFrom returns what all newer backups lack, and an older one may have.
func (n *newerBackups) lackFrom(b RetentionCandidate) Omissions {
	return slices.DeleteFunc(slices.Clone(n.lack), ValueOf(b.omissions).Cover)
}

func (n *newerBackups) add(b RetentionCandidate) {
	for i := range n.counts {
		n.counts[i].take(b)
	}

	n.lack = n.lack.intersect(ValueOf(b.omissions))
	n.hasComplete = n.hasComplete || b.Complete
	n.hasWhole = n.hasWhole || b.omissions == nil
	n.hasChecked = n.hasChecked || b.passedCheck
}

// ruleCount is how far backups have used up a rule.
type ruleCount struct {
	retentionRule
	taken      int
	last       string // the period that was counted last
	incomplete bool   // all its backups so far lack something
}

// take counts a backup, and reports whether the rule keeps it: as the newest of its period, or as the
// newest there that lacks nothing.
func (c *ruleCount) take(b RetentionCandidate) bool {
	period := c.period(b.StartedAt)

	switch {
	case period != "" && period == c.last:
		if !c.incomplete || b.omissions != nil {
			return false
		}
	case c.taken == c.limit:
		return false
	default:
		c.taken++
	}

	c.last, c.incomplete = period, b.omissions != nil
	return true
}

// RetentionDecision says whether a backup is kept, and why.
type RetentionDecision struct {
	Backup  *Backup
	Keep    bool
	Reasons []string // such as "daily 3 of 7"; empty when the backup is not kept
}

// ApplyRetention says for each good backup of a task, the newest first, whether a retention keeps
// it at a moment; see [Retention.Keep].
//
// An accepted backup still counts as suspicious until a normal one has followed the acceptance. So
// accepting deletes nothing.
func ApplyRetention(r Retention, newestFirst []*Backup, zone *time.Location, at table.Time) []RetentionDecision {
	return r.decide(newestFirst, candidatesOf(newestFirst, at), zone, at)
}

func candidatesOf(newestFirst []*Backup, at table.Time) []RetentionCandidate {
	var lastNormal table.Time
	references, evidence := namedByFindings(newestFirst), keptAfterFindings(newestFirst)
	seen := make([]RetentionCandidate, len(newestFirst))
	for i, b := range newestFirst {
		if b.Anomaly == "" && b.AcceptedAt == 0 {
			lastNormal = max(lastNormal, b.StartedAt)
		}

		seen[i] = RetentionCandidate{
			StartedAt:   b.StartedAt.Time(),
			Complete:    b.Status == Succeeded || b.Anomaly != "" && b.Stats.Warnings == 0,
			Anomaly:     b.Anomaly != "" || b.AcceptedAt != 0 && b.AcceptedAt >= lastNormal,
			Protected:   b.ProtectionReason(at),
			sparedUntil: b.SparedUntil(at),
			passedCheck: b.PassedCheck,
			log:         logSpans{b.History(), b.Covers(), b.Trusted()},
			proved:      b.ProvedAt != 0,
			adopted:     b.AdoptedAt != 0,
			isReference: references[b.ID],
			isEvidence:  evidence[b.ID],
		}
		if len(b.Omissions) > 0 {
			seen[i].omissions = &b.Omissions
		}
	}

	return seen
}

func (r Retention) decide(
	newestFirst []*Backup, seen []RetentionCandidate, zone *time.Location, at table.Time,
) []RetentionDecision {
	kept := make([]RetentionDecision, len(newestFirst))
	for i, reasons := range r.Keep(seen, zone, at.Time()) {
		kept[i] = RetentionDecision{newestFirst[i], len(reasons) > 0, reasons}
	}

	return kept
}

// ForeseeRetention is like [ApplyRetention] for the time when no backup is young, suspicious or spared any more.
func ForeseeRetention(r Retention, newestFirst []*Backup, zone *time.Location, at table.Time) []RetentionDecision {
	settled := make([]*Backup, len(newestFirst))
	for i, b := range newestFirst {
		settled[i] = new(*b)
		settled[i].Anomaly, settled[i].Screening = "", nil
		settled[i].AcceptedAt, settled[i].UndeletedAt = 0, 0
	}

	later := at.Add(minDeletionAge)
	seen := candidatesOf(settled, later)
	for i := range seen {
		seen[i].sparedUntil = 0
	}

	return r.decide(settled, seen, zone, later)
}
