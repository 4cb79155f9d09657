package fsm

import (
	"cmp"
	"reflect"
	"slices"

	"bcm/fsm/table"
)

// fixedTimes are the fields that [Tx.TakeTimeBack] leaves alone, with all that is in them, because the
// log did not set their times. A name without a type stands for that field of every type.
var fixedTimes = []string{
	// dates that people have chosen
	"Hold.Until", "Schedule.PausedUntil", "Job.RestorePayload", "Backup.TakenAt",
	// parts of certificates
	"NotBefore", "NotAfter",
	// by the clocks of storages, buckets and SEP sesam servers
	"Node.Capacity", "Report", "Bucket.Acknowledged", "RemoteObject.Observed", "RemoteObject.Runs",
	"SesamServer.Accepted",
	// signed by a node
	"Job.DrillPayload",
}

// TakeTimeBack sets the cluster's time back to the leader's clock, and moves the times in the rows with
// it. They keep their order, so that copies, marks and backups compare as before. The audit trail
// stays as it was written.
func (tx *Tx) TakeTimeBack() {
	r := timeMover{to: tx.LeaderTime, fixed: fixedTimes}
	if !tx.ReplaysBefore(14) {
		r.fixed = append([]string{"AlertSilence.Until"}, fixedTimes...)
	}

	for _, t := range tx.List() {
		if t.Name() != tx.Events.Name() {
			r.collect(t)
		}
	}

	copies := tx.StateCopies()
	r.collectTimes(reflect.ValueOf(&copies).Elem(), false)

	latest := r.move(tx.At)
	var backups [][2]*Backup // before and after
	for _, changed := range r.rows {
		if b, ok := changed.row.(*Backup); ok {
			old, _ := tx.Backups.Get(b.ID)
			backups = append(backups, [2]*Backup{old, b})
		}

		metaOf(changed.row).Index = tx.Index
		tx.undo = append(tx.undo, changed.table.Replace(changed.row))
	}

	at := tx.At
	tx.At = latest
	tx.undo = append(tx.undo, func() { tx.At = at })
	if tx.Settings.Has(StateCopiesSetting) {
		Put(tx, tx.Settings, &Setting{table.Meta{ID: StateCopiesSetting}, table.MustEncode(copies)})
	}

	for _, b := range backups {
		tx.RecordResult(b[0], b[1])
	}

	tx.dropFutureHistory()
}

// timeMover collects the times that lie in the future, in copies of their rows.
type timeMover struct {
	to      table.Time
	fixed   []string      // see [fixedTimes]
	last    table.Time    // the latest time that stays as it is
	future  []*table.Time // times that keep their order
	expires []*table.Time // ends of lifetimes that began in the future
	rows    []movedRow
}

type movedRow struct {
	table table.Any
	row   any
}

func metaOf(row any) *table.Meta {
	return reflect.ValueOf(row).Elem().FieldByName("Meta").Addr().Interface().(*table.Meta)
}

// collect copies the rows that were changed in the future. Other rows have no wrong times.
func (r *timeMover) collect(t table.Any) {
	_ = t.Each(func(row any) error { // returns no error
		meta := metaOf(row)
		if meta.UpdatedAt <= r.to {
			r.last = max(r.last, meta.UpdatedAt)
			return nil
		}

		clone := reflect.New(reflect.TypeOf(row).Elem())
		if err := table.Decode(table.MustEncode(row), clone.Interface()); err != nil {
			panic("fsm: a row of " + t.Name() + ": " + err.Error()) // the state itself has encoded it
		}

		r.collectTimes(clone.Elem(), meta.CreatedAt > r.to)
		r.rows = append(r.rows, movedRow{t, clone.Interface()})
		return nil
	})
}

// collectTimes finds the times in a value. isNew is true if its row was created in the future.
func (r *timeMover) collectTimes(v reflect.Value, isNew bool) {
	switch v.Kind() {
	case reflect.Int64:
		t, ok := v.Addr().Interface().(*table.Time)
		if ok && *t > r.to {
			r.future = append(r.future, t)
		} else if ok {
			r.last = max(r.last, *t)
		}
	case reflect.Pointer:
		r.collectTimes(v.Elem(), isNew)
	case reflect.Slice:
		for i := range v.Len() {
			r.collectTimes(v.Index(i), isNew)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			fixed := slices.Contains(r.fixed, field.Name) ||
				slices.Contains(r.fixed, v.Type().Name()+"."+field.Name)
			isLifetime := field.Name == "ExpiresAt" || field.Name == "Expires"

			switch {
			case fixed || !field.IsExported():
			case !isLifetime:
				r.collectTimes(value, isNew)
			case isNew && value.Int() != 0:
				r.expires = append(r.expires, value.Addr().Interface().(*table.Time))
			}
		}
	}
}

// move subtracts the distance between the cluster's time and the right one from the collected
// times, but keeps each behind the one before it. It returns the cluster's new time.
func (r *timeMover) move(at table.Time) table.Time {
	distance := at.Sub(r.to)
	for _, t := range r.expires {
		*t = t.Add(-distance)
	}

	r.future = append(r.future, &at)
	slices.SortFunc(r.future, func(a, b *table.Time) int { return cmp.Compare(*a, *b) })

	var previous table.Time
	for _, t := range r.future {
		if *t != previous {
			previous, r.last = *t, max(t.Add(-distance), r.last+1)
		}
		*t = r.last
	}

	return at
}
