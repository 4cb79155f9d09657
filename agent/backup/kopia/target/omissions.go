package target

import (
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
	kinds map[string]*omission
}

type omission struct {
	count int
	first string
}

// Add records that an attribute or file couldn't be restored.
func (l *Omissions) Add(kind, rel string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.kinds == nil {
		l.kinds = map[string]*omission{}
	}
	if l.kinds[kind] == nil {
		l.kinds[kind] = &omission{first: rel}
	}

	l.kinds[kind].count++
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
		all = append(all, fmt.Sprintf("%s (%d, the first: %s)", kind, k.count, k.first))
	}

	if len(all) == 0 {
		return ""
	}

	return "can't restore to this target: " + strings.Join(all, "; ")
}
