package sesamclient

import (
	"cmp"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// poolFor returns the target's media pool for one of the source, or nil for an event without a pool.
func (p *Plan) poolFor(old string) any {
	pool := cmp.Or(p.Move.Pools[old], fsm.ValueOf(p.to.find(fsm.ServerPool, old)).Name, p.Move.Pools[OtherPools])
	if pool != "" {
		return pool
	}

	if old != "" {
		p.block("%s has no media pool %s; choose one with --pool %[2]s=POOL: it has %s",
			p.to.name, old, p.to.describePools())
	}

	return nil
}

func (p *Plan) compareRetention(old, pool string) {
	before := sesamdoc.Parse(fsm.ValueOf(p.definition.Find(fsm.ServerPool, old)).Doc).Number("eol")
	days := p.to.poolDays(pool)
	if pool != "" && days < before {
		p.Shorter = true
		p.note("shorter retention: %s on %s keeps backups for %s, and %s did for %d",
			pool, p.to.name, fsm.Plural(days, "day"), old, before)
	}
}

// firstPool returns the media pool for a task's first backup: of those of its full events, or else of all its events,
// the one that keeps backups longest.
func (p *Plan) firstPool(task string, events []sesamdoc.Object) string {
	var full, others, all []string
	for _, doc := range events {
		others = append(others, doc.Name("mediaPool"))
		if doc.Level() == "F" && doc.Bool("exec", true) {
			full = append(full, doc.Name("mediaPool"))
		}
	}

	for _, pool := range p.to.pools {
		all = append(all, pool.Name)
	}

	given := slices.Sorted(maps.Values(p.Move.Pools))
	for _, pools := range [][]string{full, others, {p.Move.Pools[OtherPools]}, given, all} {
		pools = fsm.Without(pools, []string{""})
		if len(pools) > 0 {
			return slices.MaxFunc(pools, func(a, b string) int {
				return cmp.Compare(p.to.poolDays(a), p.to.poolDays(b))
			})
		}
	}

	if len(events) == 0 {
		p.block("%s has no media pool for task %s; create one there", p.to.name, task)
	}

	return ""
}
