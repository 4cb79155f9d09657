package command

import "bcm/fsm"

// migration converts stored data when the state reaches a format.
type migration struct {
	format  int
	convert func(*fsm.Tx)

	// repeatsUntil is the last format that runs the migration too, or 0.
	repeatsUntil int

	// inOldRestores marks the only migrations that formats 15 and 16 applied to a restored snapshot.
	inOldRestores bool
}

// migrations is the one list for all ways in which old data arrives: an upgrade, a restored snapshot, and a recovery
// from a manager, a kit or a copy of the state. For example, a snapshot of format 13 gets the migrations from
// omissions on, in this order.
//
// Old logs contain upgrades, so a released line never changes. New lines come last.
var migrations = []migration{
	{format: 2, repeatsUntil: 16, convert: (*fsm.Tx).BackfillTombstones},
	{format: 10, convert: (*fsm.Tx).BackfillHistory},
	{format: 14, convert: (*fsm.Tx).BackfillOmissions},
	{format: 14, convert: (*fsm.Tx).LeaveFactorsToProviders},
	{format: 14, convert: backfillStops},
	{format: 15, convert: (*fsm.Tx).UndeleteProtected},
	{format: 2, convert: balanceNewGrid},

	// These change nothing on the SEP sesam servers themselves.
	{format: 15, convert: pairByNames, inOldRestores: true},
	{format: 16, convert: pinNamesakes, inOldRestores: true},
	{
		format:        15,
		repeatsUntil:  16,
		convert:       keepDrift,
		inOldRestores: true,
	},

	{format: 17, convert: (*fsm.Tx).RecountAccepted},
	{format: 17, convert: (*fsm.Tx).UnifySites},
	{format: 17, convert: (*fsm.Tx).DeclareFolders},
	{format: 17, convert: (*fsm.Tx).MarkBackupsOfShares},
	{format: 17, convert: disableGroupless},
}

// isDue reports whether a state that goes from one format to another needs the migration.
func (m migration) isDue(from, to int) bool {
	last := max(m.format, m.repeatsUntil)
	return from < to && from < last && m.format <= to
}

// migrate converts data that was stored in an older format to the active one.
func migrate(tx *fsm.Tx, from int) {
	for _, m := range migrations {
		if m.isDue(from, tx.Version()) {
			m.convert(tx)
		}
	}
}

// Upgrade activates a newer format, and migrates the state to it.
func Upgrade(tx *fsm.Tx, to int) {
	from := tx.Version()
	if from < to {
		tx.SetVersion(to)
		migrate(tx, from)
	}
}

// RaiseVersion activates a newer format. There is no way back, because older programs refuse the log from then on.
type RaiseVersion struct {
	To int `cbor:"to"`

	// ByMajority leaves managers with older programs behind. An outdated state can't wait for them: an absent
	// manager would stop the grid for ever, because nobody could remove it.
	ByMajority bool `cbor:"by_majority,omitempty" since:"17"`
}

// Apply refuses a format that is active already, or that a manager doesn't understand.
func (c *RaiseVersion) Apply(tx *fsm.Tx) (string, error) {
	if active := tx.Version(); c.To <= active {
		return "", fsm.Errorf(fsm.Conflict, "version %d of the stored formats is active already", active)
	}
	m := tx.ManagerBefore(c.To)
	if m != nil && !c.ByMajority {
		return "", fsm.Errorf(fsm.Conflict,
			"manager %s understands version %d of the stored formats, not %d; upgrade it first",
			m.Ref(), m.Understands, c.To)
	}

	Upgrade(tx, c.To)
	return fsm.VersionSetting, nil
}

// backfillStops records in the history which tasks are paused or disabled.
func backfillStops(tx *fsm.Tx) {
	for t := range tx.Tasks.All() {
		tx.RecordStop(t, fsm.NotStopped)
	}
}

// balanceNewGrid switches the automatic balancing on in a grid without backups. Before format 17, new grids began in
// the first format and were raised at once, so this is a migration too.
func balanceNewGrid(tx *fsm.Tx) {
	if !tx.ReplaysBefore(14) && tx.Backups.Len() == 0 {
		tx.PutBalanceRule(fsm.BalanceRule{Automatic: true, Decided: true})
	}
}
