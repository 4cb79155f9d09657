package blob

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

const (
	minKeptListing = 100     // blobs; a shorter listing is cheap
	maxKeptBlobs   = 100_000 // in all listings together, which is about 15 MB
)

// Listings keeps long listings, so that a storage need only send what is new. The storage's digest must confirm each
// result. So a deletion, an older image or a clock that was set back only costs a whole listing. Listings is safe for
// concurrent use, and nil keeps nothing.
type Listings struct {
	mu    sync.Mutex
	kept  *simplelru.LRU[string, listing]
	blobs int
}

// listing has stored blobs without session markers, by name. It is never changed.
type listing struct {
	blobs  []Info
	digest uint64
}

// NewListings returns an empty cache.
func NewListings() *Listings {
	l := &Listings{}
	forget := func(_ string, old listing) { l.blobs -= len(old.blobs) }
	l.kept, _ = simplelru.NewLRU(maxKeptBlobs/minKeptListing, forget) // it fails only for a size below 1

	return l
}

func (l *Listings) get(key string) (known listing, ok bool) {
	if l == nil {
		return known, false
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	return l.kept.Get(key)
}

func (l *Listings) keep(key string, all []Info, digest uint64) {
	if l == nil {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.kept.Remove(key)
	if len(all) < minKeptListing || len(all) > maxKeptBlobs {
		return
	}

	blobs := slices.DeleteFunc(slices.Clone(all), isOutsideDigest)
	l.kept.Add(key, listing{blobs, digest})
	for l.blobs += len(blobs); l.blobs > maxKeptBlobs; {
		l.kept.RemoveOldest()
	}
}

// listStorage lists the client's own storage.
func (c *Client) listStorage(ctx context.Context, query url.Values) ([]Info, error) {
	key := c.urls[0] + "/" + c.ns + "/" + query.Get("prefix")

	if known, ok := c.opt.Listings.get(key); ok {
		since := maps.Clone(query)
		since.Set("since", strconv.FormatInt(known.newest(), 10))

		newer, header, err := c.requestListing(ctx, since)
		if err != nil {
			return nil, err
		}

		if all, digest := known.with(newer); header.Get(HeaderDigest) == strconv.FormatUint(digest, 16) {
			if digest != known.digest {
				c.opt.Listings.keep(key, all, digest)
			}
			return all, nil
		}
	}

	all, _, err := c.requestListing(ctx, query)
	if err == nil {
		c.opt.Listings.keep(key, all, Digest(all))
	}

	return all, err
}

func (l listing) newest() (nanoseconds int64) {
	for _, b := range l.blobs {
		nanoseconds = max(nanoseconds, b.Created.UnixNano())
	}

	return nanoseconds
}

// with adds newer blobs in the order of a storage: the stored ones by name, and then the lost ones.
func (l listing) with(newer []Info) (all []Info, digest uint64) {
	rest := l.blobs
	all, digest = make([]Info, 0, len(rest)+len(newer)), l.digest+Digest(newer)

	for _, b := range newer {
		before, isKnown := len(rest), false
		if !b.Lost {
			before, isKnown = slices.BinarySearchFunc(rest, b, compareNames)
		}

		all = append(append(all, rest[:before]...), b)
		if rest = rest[before:]; isKnown {
			digest, rest = digest-rest[0].Hash(), rest[1:]
		}
	}

	return append(all, rest...), digest
}
