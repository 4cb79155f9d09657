package command

import (
	"reflect"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// restoration merges the present state into a snapshot, by the rules in state_rules.go.
type restoration struct {
	tx      *fsm.Tx // begins with the snapshot, and ends with the result
	present *fsm.Tables
	savedAt table.Time // of the snapshot
	// descends is set if the present state has grown from the snapshot, so that a row that it lacks was deleted.
	descends bool
	// adopted has the ids of the pairings that were made since the snapshot to objects that a server had already.
	adopted map[string]bool
}

// isOutdated reports whether a present row is older than the snapshot's, as after a rebuild from an old copy.
func (r *restoration) isOutdated(saved, now *table.Meta) bool {
	return !r.descends && saved.Index != r.tx.Index && now.UpdatedAt < saved.UpdatedAt
}

// rule restores the table or setting with a name: that of its field in [fsm.Tables], or the id of its row.
type rule interface {
	restore(r *restoration, name string)
}

// snapshotWins undoes all later changes.
type snapshotWins struct{}

func (snapshotWins) restore(*restoration, string) {}

// stricterWins is a rule that needs more than one row at a time.
type stricterWins func(*restoration)

func (merge stricterWins) restore(r *restoration, _ string) { merge(r) }

// presentWins keeps the rows of a table as they are, and also their absence.
type presentWins[T any] struct {
	where func(*restoration, *T) bool // nil means all rows
}

func (p presentWins[T]) restore(r *restoration, name string) {
	restored, present := tableNamed[T](r.tx.Tables, name), tableNamed[T](r.present, name)
	for _, row := range slices.AppendSeq(slices.Collect(restored.All()), present.All()) {
		if p.where == nil || p.where(r, row) {
			copyRow(r.tx, restored, present, restored.Meta(row).ID)
		}
	}
}

func tableNamed[T any](t *fsm.Tables, name string) table.Table[T] {
	return fieldAt(t, name).Interface().(table.Table[T])
}

// fields declares the winner of each field of a struct. The texts list paths such as "Name Limit.Clients".
type fields struct {
	snapshot string
	present  string
	stricter map[string]any // a func(saved, now V) V for each field
	adjusted string         // these depend on other fields or rows; a function beside the declaration sets them
}

// merge changes the struct at saved.
func (f fields) merge(saved, now any) {
	for path := range strings.FieldsSeq(f.present) {
		fieldAt(saved, path).Set(fieldAt(now, path))
	}

	for path, stricter := range f.stricter {
		to := fieldAt(saved, path)
		to.Set(reflect.ValueOf(stricter).Call([]reflect.Value{to, fieldAt(now, path)})[0])
	}
}

func fieldAt(pointer any, path string) reflect.Value {
	v := reflect.ValueOf(pointer).Elem()
	for name := range strings.SplitSeq(path, ".") {
		v = v.FieldByName(name)
	}
	return v
}

// byField merges the rows that both states have field by field. Each function may be nil.
type byField[T any] struct {
	fields
	adjust  func(r *restoration, merged, saved, now *T)
	removed func(r *restoration, saved *T)            // closes a row that only the snapshot has
	added   func(r *restoration, now *T) (stays bool) // decides on a row that only the present has, and may change it
}

func (b byField[T]) restore(r *restoration, name string) {
	restored, present := tableNamed[T](r.tx.Tables, name), tableNamed[T](r.present, name)
	for _, saved := range slices.Collect(restored.All()) {
		meta := restored.Meta(saved)

		switch now, exists := present.Get(meta.ID); {
		case !exists && b.removed != nil:
			row := *saved
			b.removed(r, &row)
			fsm.Put(r.tx, restored, &row)
		case exists && *meta != *present.Meta(now) && !r.isOutdated(meta, present.Meta(now)):
			row := *saved
			b.merge(&row, now)
			if b.adjust != nil {
				b.adjust(r, &row, saved, now)
			}

			restored.Meta(&row).UpdatedAt = present.Meta(now).UpdatedAt // the next restore must not find it outdated
			keepRow(r.tx, restored, row)
		}
	}

	if b.added == nil {
		return
	}

	for now := range present.All() {
		row := *now
		if !restored.Has(present.Meta(now).ID) && b.added(r, &row) {
			keepRow(r.tx, restored, row)
		}
	}
}

// freeName renames the object of the snapshot that has the name of one that stays.
func freeName[T any](tx *fsm.Tx, t table.Table[T], id, name string) {
	other, isTaken := t.Named(name)
	if isTaken && t.Meta(other).ID != id {
		row, suffix := *other, "-"+fsm.DeriveID(t.Meta(other).ID)[:6]
		fieldAt(&row, "Name").SetString(fsm.Truncate(name, fsm.MaxName-len(suffix)) + suffix)
		keepRow(tx, t, row)
	}
}

// presentSetting keeps a setting as it is.
type presentSetting struct{}

func (presentSetting) restore(r *restoration, name string) {
	if s, ok := r.present.Settings.Get(name); ok {
		putSetting(r.tx, name, s.Value)
	} else {
		fsm.Drop(r.tx, r.tx.Settings, name)
	}
}

// settingByField merges a setting field by field, with its defaults.
type settingByField[T any] struct {
	read func(*fsm.Tables) T
	fields
}

func (s settingByField[T]) restore(r *restoration, name string) {
	merged, now := s.read(r.tx.Tables), s.read(r.present)
	s.merge(&merged, &now)
	if !reflect.DeepEqual(merged, s.read(r.tx.Tables)) {
		putSetting(r.tx, name, table.MustEncode(&merged))
	}
}

// keepRow copies a row of the state that is being replaced.
func keepRow[T any](tx *fsm.Tx, t table.Table[T], row T) {
	t.Meta(&row).Index = tx.Index
	t.Set(&row)
}

// copyRow copies a row of the state that is being replaced, or its absence.
func copyRow[T any](tx *fsm.Tx, to, from table.Table[T], id string) {
	if row, ok := from.Get(id); ok {
		keepRow(tx, to, *row)
	} else {
		fsm.Drop(tx, to, id)
	}
}
