package target

import (
	"slices"
	"strings"
	"sync"

	"bcm/fsm"
)

// How many paths are listed for each kind of change.
const (
	maxPaths        = 20
	maxRemovedPaths = 100
)

// Changes collects what a restore does. It is safe for concurrent use.
type Changes struct {
	mu    sync.Mutex
	kinds map[fsm.ChangeKind]*fsm.Change
}

// Add records what was or would be done to a path, which stands for count entries. For each kind,
// it keeps the first paths in alphabetical order.
func (c *Changes) Add(kind fsm.ChangeKind, path string, count int64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.kinds == nil {
		c.kinds = map[fsm.ChangeKind]*fsm.Change{}
	}

	k := c.kinds[kind]
	if k == nil {
		k = &fsm.Change{Kind: kind}
		c.kinds[kind] = k
	}

	k.Count += count

	limit := maxPaths
	if kind == fsm.RemovedFile {
		limit = maxRemovedPaths
	}

	path = strings.ToValidUTF8(path, "\uFFFD")
	at, _ := slices.BinarySearch(k.Paths, path)
	if at < limit {
		k.Paths = slices.Insert(k.Paths[:min(len(k.Paths), limit-1)], at, path)
	}
}

// Merge adds the changes that another node has collected.
func (c *Changes) Merge(others []fsm.Change) {
	for _, change := range others {
		count := change.Count
		for _, path := range change.Paths {
			c.Add(change.Kind, path, count)
			count = 0
		}
	}
}

// All returns the changes of each kind that occurred.
func (c *Changes) All() []fsm.Change {
	c.mu.Lock()
	defer c.mu.Unlock()

	var found []fsm.Change
	for _, kind := range fsm.ChangeKinds() {
		if k := c.kinds[kind]; k != nil {
			change := *k
			change.Paths = slices.Clone(k.Paths)
			found = append(found, change)
		}
	}

	return found
}
