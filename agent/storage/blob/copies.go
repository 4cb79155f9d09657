package blob

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"bcm/agent/stall"
)

// Copy says where a copy of a namespace is found.
type Copy struct {
	Namespace string
	URL       string
	HTTP      *http.Client // as for [NewClient]
	Behind    bool         // it may lack the wanted data, so its listings don't suffice
	Shares    bool         // it is as near as the first copy, and shares the reads with it
}

// Copies has the copies that one run may read, and remembers which storages have failed it. It is safe
// for concurrent use.
type Copies struct {
	all      []Copy
	storages map[string]*availability // by URL
	sharing  Sharing
}

// NewCopies returns a set of copies, or nil if there are none. The first copy of a namespace is read
// while it works, and a read never fails for missing data unless that copy has answered.
func NewCopies(all ...Copy) *Copies {
	if len(all) == 0 {
		return nil
	}

	s := &Copies{all: all, storages: make(map[string]*availability)}
	for _, c := range all {
		s.storages[c.URL] = &availability{}
	}

	return s
}

// Key is the same for sets that read the same data. It is empty for nil.
func (s *Copies) Key() (key string) {
	if s != nil {
		for _, c := range s.all {
			key += fmt.Sprintln(c.Namespace, c.URL, c.Behind)
		}
	}
	return key
}

type (
	copiesKey   struct{}
	checkKey    struct{}
	chosenKey   struct{}
	reportedKey struct{} // its value has the URLs of the blobs whose storages were asked to check them
)

// WithCopies returns a context in which Get, GetUpTo, Stat and the listings of a [Client] use the copies
// of its namespace, if the set has any. The set may be nil. The context stands for one run, which reports each damaged
// blob once; see [WithCheck].
func WithCopies(ctx context.Context, s *Copies) context.Context {
	return context.WithValue(context.WithValue(ctx, reportedKey{}, new(sync.Map)), copiesKey{}, s)
}

// WithCheck returns a context in which [Client.Get] calls check when it has read the data. After an error,
// it has the storage check the blob, and tries the next copy. A storage can't tell whether a range of a blob is
// intact.
func WithCheck(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, checkKey{}, check)
}

// HasCheck reports whether a context comes from [WithCheck]. Its reads must bypass caches.
func HasCheck(ctx context.Context) bool { return ctx.Value(checkKey{}) != nil }

// HasCopies reports whether the reads of a context may use several copies.
func HasCopies(ctx context.Context) bool { return copiesOf(ctx) != nil }

func copiesOf(ctx context.Context) *Copies {
	s, _ := ctx.Value(copiesKey{}).(*Copies)
	return s
}

// DoubtFirstCopy adds a further copy to all later listings. A storage that went back in time doesn't know
// what it lacks.
func (c *Client) DoubtFirstCopy() { c.doubted.Store(true) }

// source is a copy during one read.
type source struct {
	Copy
	*availability
	first bool
}

// sources returns the copies of the client's namespace. Those whose storages have failed come last.
func (c *Client) sources(ctx context.Context) []source {
	s := copiesOf(ctx)
	if s == nil {
		return nil
	}

	var working, failed []source
	for _, at := range s.all {
		if at.Namespace != c.ns {
			continue
		}

		from := source{at, s.storages[at.URL], len(working)+len(failed) == 0}
		switch {
		case from.isAvoided(ctx):
			failed = append(failed, from)
		case ctx.Value(chosenKey{}) == at.URL:
			working = slices.Insert(working, 0, from)
		default:
			working = append(working, from)
		}
	}

	return append(working, failed...)
}

// shareRead returns a context in which the least busy of the nearest copies is asked first.
func (c *Client) shareRead(ctx context.Context, length int64) (_ context.Context, end func(succeeded bool)) {
	var urls []string
	for _, from := range c.sources(ctx) {
		if (from.first || from.Shares) && !from.isAvoided(ctx) {
			urls = append(urls, from.URL)
		}
	}
	if len(urls) < 2 || length <= 0 || HasCheck(ctx) {
		return ctx, func(bool) {}
	}

	i, end := copiesOf(ctx).sharing.Begin(urls, length)
	return context.WithValue(ctx, chosenKey{}, urls[i]), end
}

// clientOf returns a client for one copy that waits only briefly for its storage.
func (c *Client) clientOf(from source, patience time.Duration) *Client {
	opt := c.opt
	opt.StallTimeout = patience

	return &Client{
		urls:      []string{from.URL},
		ns:        c.ns,
		http:      from.HTTP,
		opt:       opt,
		outageLog: &from.outageLog,
		behind:    from.Behind || from.first && c.doubted.Load(),
		retryFor:  patience / 8, // a single failed request is no reason to pay for a bucket
	}
}

// request is a call to one storage.
type request func(context.Context, *Client) error

// fromAnyCopy sends a request to one copy after the other until it succeeds. Otherwise it returns the
// error of the first copy, since the others may be behind. probe is the same request without effects.
func (c *Client) fromAnyCopy(ctx context.Context, do, probe request) (failure error) {
	pending := c.sources(ctx)
	if pending == nil {
		return do(ctx, c)
	}

	endWait := func() {}
	defer func() { endWait() }()

	began := time.Now()
	for patience := c.opt.SwitchTimeout; len(pending) > 0; patience = min(2*patience, c.opt.StallTimeout) {
		var away []source

		for _, from := range pending {
			// The intact files must not wait long for a further copy of the damaged ones.
			if failure != nil && !isTemporary(failure) && from.isGone(2*c.opt.SwitchTimeout) {
				failure = fmt.Errorf("%w (the copy at %s is unavailable)", failure, from.URL)
				continue
			}

			one := c.clientOf(from, patience)
			err := do(ctx, one)
			if ctx.Err() != nil {
				return err
			}

			from.record(err, func(ctx context.Context) error { return probe(ctx, one) })
			if err == nil {
				return nil
			}
			if from.first {
				failure = err
			}
			if isTemporary(err) {
				away = append(away, from)
				endWait()
				endWait = stall.Of(ctx).Await(describeOutage(from.URL, err))
			}
		}

		pending = away
		if time.Since(began) > c.opt.OutageTimeout {
			break
		}
	}

	if slices.ContainsFunc(pending, func(s source) bool { return s.first }) {
		return fmt.Errorf("%w for %v, and no other copy can serve: %w", ErrUnavailable, c.opt.OutageTimeout, failure)
	}

	return failure
}

// check applies the check of the context to a read. If that fails, it reads the whole blob once: the
// storage then compares the checksum and reports the blob as lost. So the cluster repairs it, and the next
// backup stores its data again.
func (c *Client) check(ctx context.Context, name string) error {
	check, ok := ctx.Value(checkKey{}).(func() error)
	if !ok {
		return nil
	}

	err := check()
	if err == nil {
		return nil
	}

	if reported, ok := ctx.Value(reportedKey{}).(*sync.Map); ok {
		if _, done := reported.LoadOrStore(c.urls[0]+"/"+name, true); !done {
			_, verdict := c.read(WithRemains(ctx, false), name, 0, -1, discard{})
			c.opt.Log.Warn("storage sent damaged data", "storage", c.urls[0], "namespace", c.ns, "blob", name,
				"confirmed", errors.Is(verdict, ErrMissing))
		}
	}

	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// readProbe returns a request that reads a range and discards it.
func readProbe(name string, offset, length int64) request {
	return func(ctx context.Context, from *Client) error {
		_, err := from.read(ctx, name, offset, length, discard{})
		return err
	}
}

// discard is a [Sink] that keeps nothing.
type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }
func (discard) Reset()                      {}
