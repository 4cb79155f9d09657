package provider

import (
	"context"
	"slices"
	"strings"
	"sync"

	"bcm/agent/storage/blob"
)

// refreshPrefixes are what kopia lists, all at once, whenever it refreshes its indexes. It then lists the epochs.
var refreshPrefixes = []string{EpochMarkerPrefix, "xr", "xs", "xw"}

// indexListing answers the six or more listings of a refresh with one request. It answers each prefix only once,
// so the next refresh gets a new listing.
type indexListing struct {
	isEnabled bool

	mu       sync.Mutex
	blobs    []blob.Info // lost ones included
	err      error
	answered map[string]bool // nil without a listing
}

type onlyAddsKey struct{}

// OnlyAddingIndexes returns a context for an operation that neither joins nor deletes index blobs. It then needs fewer
// requests, and may see a joined index; see [IndexJoiner].
func OnlyAddingIndexes(ctx context.Context) context.Context {
	return context.WithValue(ctx, onlyAddsKey{}, true)
}

// get returns all index blobs, or false if the caller must ask the storage itself.
func (l *indexListing) get(prefix string, list func() ([]blob.Info, error)) (_ []blob.Info, ok bool, err error) {
	beginsRefresh := slices.Contains(refreshPrefixes, prefix)
	if !l.isEnabled || !beginsRefresh && !strings.HasPrefix(prefix, NewIndexPrefix) {
		return nil, false, nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.answered == nil || l.answered[prefix] {
		if !beginsRefresh {
			return nil, false, nil
		}

		l.answered = map[string]bool{}
		l.blobs, l.err = list()
	}

	l.answered[prefix] = true
	return l.blobs, true, l.err
}
