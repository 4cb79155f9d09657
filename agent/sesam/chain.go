package sesam

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// poolRetentions has for how long media pools keep their backups, by name.
type poolRetentions map[string]time.Duration

func retentionsOf(pools []fsm.Observed) poolRetentions {
	const maxDays = 100 * 366 // more would overflow a time

	all := make(poolRetentions, len(pools))
	for _, pool := range pools {
		days := min(sesamdoc.Parse(pool.Doc).Number("eol"), maxDays)
		all[pool.Name] = time.Duration(days) * fsm.Day
	}

	return all
}

// expiryOf returns when a backup expires, or 0 if that is unknown.
func (p poolRetentions) expiryOf(r run) table.Time {
	if r.expiresAt == 0 && p[r.pool] > 0 {
		return r.at.Add(p[r.pool])
	}
	return r.expiresAt
}

// chainBuilder folds the runs of a task, oldest first, into its chain.
type chainBuilder struct {
	fsm.Chain
	pools poolRetentions
	now   table.Time

	full      run        // the newest good one; its time is 0 if there is none
	sinceFull table.Time // when the first of the needed backups after it expires
	deletedAt table.Time // of the newest deleted backup after it

	fullTimes map[string]table.Time // by saveset
	uncopied  map[string]table.Time // by pool, the newest full backup whose copy has failed
}

func newChainBuilder(pools poolRetentions, now table.Time) *chainBuilder {
	return &chainBuilder{
		pools:     pools,
		now:       now,
		fullTimes: make(map[string]table.Time),
		uncopied:  make(map[string]table.Time),
	}
}

func (b *chainBuilder) add(r run) {
	switch {
	case r.at > b.now.Add(maxClockOffset):
	case r.status == fsm.Deleted && r.level == fsm.Full:
		b.full = run{} // later backups may have built on it
	case r.status == fsm.Deleted && r.level != fsm.Copy:
		b.deletedAt = r.at
	case isGood(r.status):
		b.extend(r)
		b.noteNeed(r)
		b.noteLevel(r.level, func(runs *fsm.LevelRuns) {
			runs.GoodAt = r.at
			runs.Failure = fsm.RunFailure{}
		})
	case isFailure(r.status):
		b.noteLevel(r.level, func(runs *fsm.LevelRuns) { runs.Failure = r.failure() })
	}
}

// extend makes a success the end of the chain.
func (b *chainBuilder) extend(r run) {
	b.UnknownLevel = r.level == ""

	switch r.level {
	case fsm.Copy: // it is complete, but no other backup builds on it
		b.StartAt, b.ExpiresAt = r.at, b.pools.expiryOf(r)
		return
	case fsm.Full:
		b.full, b.sinceFull = r, 0
		b.fullTimes[r.saveset] = r.at
	case fsm.Differential:
		b.sinceFull = r.expiresAt
	default:
		b.sinceFull = table.Earliest(b.sinceFull, r.expiresAt)
	}

	b.StartAt = b.full.at
	b.ExpiresAt = b.pools.expiryOf(b.full)
	if b.full.expiresAt == 0 && b.full.at != 0 { // a server keeps a full backup for as long as others build on it
		b.ExpiresAt = max(b.ExpiresAt, b.pools.expiryOf(r))
	}
	if b.ExpiresAt != 0 {
		b.ExpiresAt = table.Earliest(b.ExpiresAt, b.sinceFull)
	}
}

// maxNeeds bounds the size of a summary.
const maxNeeds = 64

func (b *chainBuilder) noteNeed(r run) {
	switch r.level {
	case fsm.Copy:
	case fsm.Full, fsm.Differential:
		b.Needs = []table.Time{r.at}
		b.deletedAt, b.MissingAt = 0, 0
	default:
		b.Needs = append(b.Needs[max(0, len(b.Needs)+1-maxNeeds):], r.at)
		b.MissingAt = b.deletedAt
	}
}

func (b *chainBuilder) noteLevel(level fsm.Level, change func(*fsm.LevelRuns)) {
	if slices.Contains(fsm.OwnDeadlineLevels, level) {
		runs := b.Of(level)
		change(&runs)
		b.Set(runs)
	}
}

// maxCopyPools bounds the size of a summary.
const maxCopyPools = 16

// addCopy lets only a copy to the same pool end a failure. That of a full backup needs the same one, or a later one.
func (b *chainBuilder) addCopy(r run) {
	fullAt, isKnown := b.fullTimes[r.copyOf]
	if !isKnown && r.level == fsm.Full {
		fullAt = b.full.at
	}

	copies := fsm.PoolCopies{Pool: r.pool}
	switch {
	case isFailure(r.status) || r.status == fsm.Cancelled:
		copies.Failure = r.failure()
		b.uncopied[r.pool] = max(b.uncopied[r.pool], fullAt)
	case !isGood(r.status) || fullAt < b.uncopied[r.pool]:
		return
	default:
		delete(b.uncopied, r.pool)
	}

	b.Copies = slices.DeleteFunc(b.Copies, func(old fsm.PoolCopies) bool { return old.Pool == r.pool })
	b.Copies = append(b.Copies[max(0, len(b.Copies)+1-maxCopyPools):], copies)
}
