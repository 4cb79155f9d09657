package target

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
)

// Omissions counts what targets don't support, by kind. It is safe for concurrent use.
type Omissions struct {
	mu    sync.Mutex
	kinds map[string]Omission
}

// Omission counts the files for which one kind of attribute, or the file itself, wasn't restored.
type Omission struct {
	Count int
	First string // path
}

// Add records that an attribute or file couldn't be restored.
func (l *Omissions) Add(kind, rel string) { l.add(kind, Omission{Count: 1, First: rel}) }

// Merge adds the omissions that another node has collected.
func (l *Omissions) Merge(others map[string]Omission) {
	for kind, o := range others {
		l.add(kind, o)
	}
}

func (l *Omissions) add(kind string, o Omission) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.kinds == nil {
		l.kinds = map[string]Omission{}
	}

	known := l.kinds[kind]
	l.kinds[kind] = Omission{Count: known.Count + o.Count, First: cmp.Or(known.First, o.First)}
}

// All returns the omissions by kind.
func (l *Omissions) All() map[string]Omission {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.kinds)
}

// String returns a message about all omissions, or "" if there are none.
func (l *Omissions) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	var all []string
	for _, kind := range slices.Sorted(maps.Keys(l.kinds)) {
		k := l.kinds[kind]
		if kind == "owners" && os.Geteuid() != 0 {
			kind = "owners, which requires root"
		}
		all = append(all, fmt.Sprintf("%s (%d, the first: %s)", kind, k.Count, k.First))
	}

	if len(all) == 0 {
		return ""
	}

	return "can't restore to this target: " + strings.Join(all, "; ")
}
