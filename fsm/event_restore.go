package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// restoredPrefix sorts before all other ids of the audit trail, whose last row must be the newest.
const restoredPrefix = "0-"

// KeepAuditTrail puts the present audit trail in place of that of a restored state. Unless the present has grown
// from that state, it adds the rows about people that it lacks, as after a rebuild from an older copy.
func (tx *Tx) KeepAuditTrail(present *Tables, descends bool) {
	saved := *tx.Tables
	tx.Events = present.Events
	tx.Events.Touch()
	if descends {
		return
	}

	var chain []byte
	for _, row := range tx.eventsOnlyIn(&saved) {
		row.Trail, row.Index = SideTrail(fmt.Sprint("restore:", tx.Index)), min(row.Index, tx.Index)
		row.Chain = row.ChainHash(chain)
		chain = row.Chain
		tx.Events.Set(row)
	}
}

// eventsOnlyIn returns copies of the rows about people that only another state has, sorted by their new ids. Two
// histories may have used the same id.
func (t *Tables) eventsOnlyIn(other *Tables) (rows []*Event) {
	for e := range other.Events.All() {
		row := *e
		if !strings.HasPrefix(e.ID, restoredPrefix) {
			row.ID = fmt.Sprintf("%s%016x-%s", restoredPrefix, uint64(e.CreatedAt), e.ID)
		}

		namesake, _ := t.Events.Get(e.ID)
		isKnown := ValueOf(namesake).CreatedAt == e.CreatedAt || t.Events.Has(row.ID)
		if e.IsAboutPerson() && !isKnown {
			rows = append(rows, &row)
		}
	}

	slices.SortFunc(rows, func(a, b *Event) int { return cmp.Compare(a.ID, b.ID) })
	return rows
}
