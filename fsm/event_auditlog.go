package fsm

import (
	"bytes"
	"fmt"
	"math"

	"bcm/fsm/table"
)

// RecordEntry writes the audit rows of an entry. Their ids have the order of the entries.
func (tx *Tx) RecordEntry(e Entry, refused *Error) {
	row := &Event{
		Meta: table.Meta{
			ID:        fmt.Sprintf("%016x-%05x", tx.Index, tx.EntryInRecord),
			CreatedAt: tx.At,
			UpdatedAt: tx.At,
			Index:     tx.Index,
		},
		By:      e.By,
		Action:  e.Kind,
		Object:  tx.Object,
		Detail:  tx.Detail,
		Request: e.ID,
		Caller:  e.Caller,
	}
	if refused != nil {
		row.Result, row.Detail = refused.Code, refused.Message
	}

	tx.AppendEvent(row)
	for i, n := range tx.ExtraAuditRows {
		more := *row
		more.ID = fmt.Sprintf("%s-%05x", row.ID, i)
		more.Object = n.object
		more.Detail = n.detail
		tx.AppendEvent(&more)
	}
}

// AppendEvent appends a row to the audit trail and drops the oldest rows beyond its limits.
func (tx *Tx) AppendEvent(row *Event) {
	row.Detail = Truncate(row.Detail, MaxEventDetail)
	if !tx.ReplaysBefore(9) {
		row.Mentions, row.Cleanup = tx.Mentions, tx.Cleanup
	}

	newest := tx.Events.Last()
	last := newest
	if !tx.ReplaysBefore(2) {
		row.Trail = tx.trailFor(row)
		last = tx.newestEvent(row.Trail)
	}

	var before []byte
	if last != nil {
		before = last.Chain
	}

	row.Chain = row.ChainHash(before)
	tx.Events.Set(row)
	if !tx.ReplaysBefore(2) {
		if row.Trail.IsSide() {
			tx.trimTrail(row.Trail, tx.CountEvents(row.Trail)-MaxRefusals, math.MinInt64)
		}

		tx.trimEvents(newest)
		return
	}

	for tx.Events.Len() > MaxGridEvents {
		tx.Events.Delete(tx.Events.First().ID)
	}
}

// trailFor chooses the part of the audit trail for a new row. Anybody can cause any number of refusals, so these only
// displace older ones of the same author.
func (tx *Tx) trailFor(row *Event) Trail {
	isRefusal := row.Result != "" || row.Action == RefusedLoginAction

	switch trail := trailOf(row.By); {
	case !tx.ReplaysBefore(16) && (isRefusal || row.Action == GiveUpAction):
		return SideTrail(row.By)
	case !tx.ReplaysBefore(14) && ReadsBackups(row.Action):
		return DownloadTrail
	case trail == GridTrail && tx.Cleanup != Failed && tx.isRoutine(row):
		return RoutineTrail
	default:
		return trail
	}
}

// VerifyChain checks that no row of the audit trail was changed, inserted or removed. It
// returns the number of rows that it checked, and the id of the first one that does not
// match. The oldest row of each [Trail] is trusted.
func (v *View) VerifyChain() (rows int, broken string) {
	before := make(map[Trail][]byte)
	for e := range v.Events.All() {
		last := before[e.Trail]
		if last != nil && !bytes.Equal(e.ChainHash(last), e.Chain) {
			return rows, e.ID
		}

		before[e.Trail] = e.Chain
		rows++
	}

	return rows, ""
}

// trailOf returns the part for the actions of an author.
func trailOf(by string) Trail {
	class, _ := SplitAuthor(by)
	if class == "node" || class == "plan" {
		return GridTrail
	}
	return PeopleTrail
}

// AuditRule returns how long the audit trail is kept.
func (t *Tables) AuditRule() AuditRule {
	r := AuditRule{Keep: 400 * Day}
	t.readSetting(AuditSetting, &r)
	return r
}

// newestEvent returns the newest row of a part of the audit trail, nil when there is none.
func (t *Tables) newestEvent(trail Trail) (last *Event) {
	for _, e := range t.Events.Walk("trail", true, &table.Position{Key: string(trail), ID: table.LastID}) {
		if e.Trail == trail {
			last = e
		}
		break
	}

	return last
}

func (t *Tables) oldestEvent(trail Trail) *Event {
	for e := range t.Events.By("trail", string(trail)) {
		return e
	}
	return nil
}

// CountEvents returns the number of rows in a part of the audit trail.
func (t *Tables) CountEvents(trail Trail) int { return t.Events.Count("trail", string(trail)) }

// trimEvents drops the rows of the audit trail that are beyond its limits. It does so only
// once every [TrimTrailEvery] entries of the log.
func (tx *Tx) trimEvents(before *Event) {
	if before == nil || before.Index/TrimTrailEvery == tx.Index/TrimTrailEvery {
		return
	}

	people := tx.CountEvents(PeopleTrail)
	grid := tx.CountEvents(GridTrail)
	mixed := tx.CountEvents(MixedTrail)
	expired := tx.SureTime().Add(-tx.AuditRule().Keep)

	// The rows of the mixed part share one chain, so only the oldest one can be dropped. A
	// row of a node may have to wait for an older one of a person.
	for e := tx.oldestEvent(MixedTrail); e != nil; e = tx.oldestEvent(MixedTrail) {
		keep := mixed+grid <= MaxGridEvents
		if trailOf(e.By) == PeopleTrail {
			keep = e.CreatedAt > expired && mixed+people <= MaxUserEvents
		}
		if keep {
			break
		}

		tx.Events.Delete(e.ID)
		mixed--
	}

	tx.trimTrail(GridTrail, grid-MaxGridEvents, math.MinInt64)
	tx.trimTrail(RoutineTrail, tx.CountEvents(RoutineTrail)-MaxRoutineEvents, math.MinInt64)
	tx.trimTrail(PeopleTrail, people-MaxUserEvents, expired)
	tx.trimTrail(DownloadTrail, tx.CountEvents(DownloadTrail)-MaxUserEvents, expired)

	for e := tx.oldestSideEvent(); e != nil && e.CreatedAt <= expired; e = tx.oldestSideEvent() {
		tx.Events.Delete(tx.oldestEvent(e.Trail).ID) // a chain can only lose its beginning
	}
}

func (t *Tables) oldestSideEvent() *Event {
	for _, e := range t.Events.Walk("side", false, nil) {
		return e
	}
	return nil
}

// trimTrail drops a number of the oldest rows, and all that have expired.
func (tx *Tx) trimTrail(trail Trail, excess int, expired table.Time) {
	for e := tx.oldestEvent(trail); e != nil && (excess > 0 || e.CreatedAt <= expired); e = tx.oldestEvent(trail) {
		tx.Events.Delete(e.ID)
		excess--
	}
}

// DownloadReach returns how far back the audit trail goes for downloads.
func (v *View) DownloadReach() TrailReach {
	return v.reachOf(v.oldestEvent(DownloadTrail), v.CountEvents(DownloadTrail) >= MaxUserEvents)
}

// AuditReach returns how far back the audit trail goes for the actions of people, and for those
// of nodes and plans.
func (v *View) AuditReach() (people, grid TrailReach) {
	people, oldest := v.trailReach(PeopleTrail, MaxUserEvents)
	if oldest != nil && v.At.Sub(oldest.CreatedAt) >= v.AuditRule().Keep-Day {
		people.Index = oldest.Index // older rows may have been dropped because of their age
	}

	grid, _ = v.trailReach(GridTrail, MaxGridEvents)
	if v.CountEvents(RoutineTrail) >= MaxRoutineEvents {
		grid.Index = max(grid.Index, v.oldestEvent(RoutineTrail).Index)
	}

	return people, grid
}

// trailReach returns how far back a part of the audit trail goes, and its oldest row. limit is the
// number of rows that the part may have.
func (v *View) trailReach(trail Trail, limit int) (TrailReach, *Event) {
	rows := v.CountEvents(trail)
	oldest := v.oldestEvent(MixedTrail)
	if oldest == nil || rows >= limit { // rows between the mixed part and this one have been dropped
		oldest = v.oldestEvent(trail)
	}

	full := rows+v.CountEvents(MixedTrail) >= limit

	return v.reachOf(oldest, full), oldest
}

func (v *View) reachOf(oldest *Event, full bool) (r TrailReach) {
	if oldest == nil {
		return r
	}

	r.Since = oldest.CreatedAt
	r.Full = full
	if full {
		r.Index = oldest.Index
	}

	return r
}

// SetClusterObject makes the cluster itself the object of the audit row.
func (tx *Tx) SetClusterObject() {
	if s, ok := tx.Settings.Get(ClusterID); ok {
		tx.SetObject("cluster", string(s.Value), "")
	}
}

// WriteTombstone writes a tombstone for a removed node, and for a removed client or task with
// backups.
func (tx *Tx) WriteTombstone(o ObjectRef) {
	needed := false
	switch o.Noun {
	case NodeSchema.Name:
		needed = !tx.Nodes.Has(o.ID)
	case ClientSchema.Name:
		needed = !tx.Clients.Has(o.ID) && tx.Backups.Count("client", o.ID) > 0
	case TaskSchema.Name:
		needed = !tx.Tasks.Has(o.ID) && tx.Backups.Count("task", o.ID) > 0
	}

	if needed && !tx.ReplaysBefore(6) {
		Put(tx, tx.Tombstones, &Tombstone{ID: o.Noun + "/" + o.ID, Object: o})
	}
}

// BackfillTombstones writes tombstones for objects that older versions removed. It finds their
// names in the audit trail.
func (tx *Tx) BackfillTombstones() {
	for e := range tx.Events.All() {
		if e.Result == "" && e.Object.Name != "" {
			tx.WriteTombstone(e.Object)
		}
	}
}
