package sesam

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// poolFor returns the media pool for a start, which decides how long the backup is kept. Of several pools that the
// task uses, it takes the one that keeps backups longest.
func poolFor(ctx context.Context, c *rest.Client, l *fsm.Launch, results map[string]rest.Object) (string, error) {
	if l.Pool != "" {
		return l.Pool, nil
	}

	s := newServerState()
	eventsErr := s.read(ctx, c, listOf(fsm.ServerEvent))
	if eventsErr != nil && !isLack(eventsErr) {
		return "", eventsErr
	}

	pools := poolsOfLevel(s.events.of(l.Task), l.Level)
	if len(pools) == 0 {
		pools = poolsOfLevel(lastUses(results), l.Level)
	}
	if len(pools) == 1 {
		return pools[0], nil
	}

	days, err := make(map[string]int64), s.read(ctx, c, listOf(fsm.ServerPool))
	for _, pool := range s.objects[fsm.ServerPool] {
		days[pool.Name] = sesamdoc.Parse(pool.Doc).Number("eol")
	}

	switch {
	case len(pools) > 1 && err != nil:
		return "", fmt.Errorf("media pools: %w", err)
	case len(pools) > 1:
		return slices.MaxFunc(pools, func(a, b string) int { return cmp.Compare(days[a], days[b]) }), nil
	case len(days) == 1 && err == nil:
		return slices.Collect(maps.Keys(days))[0], nil
	}

	return "", cmp.Or(eventsErr, errors.New("give the task an event with a media pool"))
}

// poolsOfLevel returns the pools of the events with a level, or else those of all events.
func poolsOfLevel(all []event, level fsm.Level) []string {
	var same, others []string
	for _, e := range all {
		switch {
		case e.pool == "":
		case e.level != "" && strings.HasPrefix(sesamdoc.Levels[level], e.level):
			same = append(same, e.pool)
		default:
			others = append(others, e.pool)
		}
	}

	if len(same) > 0 {
		return table.SortedSet(same)
	}

	return table.SortedSet(others)
}

// lastUses returns the level and the pool of the newest result of each level.
func lastUses(results map[string]rest.Object) []event {
	uses, newest := make(map[string]event), make(map[string]table.Time)
	for _, o := range results {
		use, at := event{level: o.Level(), pool: o.Name("mediaPool")}, timeOf(o, "startTime")
		if use.pool != "" && at >= newest[use.level] {
			uses[use.level], newest[use.level] = use, at
		}
	}

	return slices.Collect(maps.Values(uses))
}

func observedPool(o rest.Object) fsm.Observed {
	if o.Text("eol") == "" {
		return fsm.Observed{}
	}
	return observedByName(fsm.ServerPool, o)
}
