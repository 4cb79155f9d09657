package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/blob"
	"bcm/internal/panics"
)

const (
	// maxRemembered is the number of packs whose volume is remembered. Reads of one pack follow each
	// other closely.
	maxRemembered = 1 << 14
	// lookupGrace is how long the other volumes may still answer after one has found a pack. Cancelling
	// their requests at once would close their connections.
	lookupGrace = time.Second
)

// Get is like [blob.Client.Get].
func (r *Router) Get(ctx context.Context, name string, offset, length int64, w blob.Sink) error {
	return r.read(ctx, name, func(ctx context.Context, c *blob.Client) error {
		return c.Get(ctx, name, offset, length, w)
	})
}

// GetUpTo is like [blob.Client.GetUpTo].
func (r *Router) GetUpTo(ctx context.Context, name string, offset, length int64, w blob.Sink) (n int64, err error) {
	err = r.read(ctx, name, func(ctx context.Context, c *blob.Client) (err error) {
		n, err = c.GetUpTo(ctx, name, offset, length, w)
		return err
	})

	return n, err
}

// Stat is like [blob.Client.Stat].
func (r *Router) Stat(ctx context.Context, name string) (info blob.Info, err error) {
	err = r.read(ctx, name, func(ctx context.Context, c *blob.Client) (err error) {
		info, err = c.Stat(ctx, name)
		return err
	})

	return info, err
}

// read sends a request to the volume that has a blob.
func (r *Router) read(ctx context.Context, name string, do request) error {
	if !IsPack(name) {
		return do(ctx, r.first)
	}

	further, _ := operationOf(ctx).current()
	err := r.readPack(ctx, r.withFirst(further), name, do)
	if !errors.Is(err, blob.ErrMissing) {
		return err
	}

	all, incomplete := r.allVolumes(ctx)
	if incomplete != nil {
		return incomplete
	}
	if len(all) == 1 {
		return err
	}

	r.forget(name) // the set may have grown, or another volume may have the pack too
	err = r.readPack(ctx, all, name, do)

	// A lookup doesn't find the remains of a lost pack.
	for i := 0; i < len(all) && errors.Is(err, blob.ErrMissing); i++ {
		if err = r.send(ctx, all[i], do); err == nil {
			r.remember(name, all[i])
		}
	}
	if errors.Is(err, blob.ErrMissing) {
		return fmt.Errorf("none of the %d volumes has %s: %w", len(all), name, blob.ErrMissing)
	}

	return err
}

func (r *Router) readPack(ctx context.Context, volumes []Location, name string, do request) error {
	volume, known := r.recall(volumes, name)
	if !known {
		var err error
		if volume, err = r.lookUp(ctx, volumes, name); err != nil {
			return err
		}

		r.remember(name, volume)
	}

	if origin, ok := ctx.Value(originKey{}).(*string); ok {
		*origin = volume.Namespace
	}
	return r.send(ctx, volume, do)
}

type originKey struct{}

// WithOrigin returns a context for one read, which stores the namespace of its pack's volume in origin.
func WithOrigin(ctx context.Context, origin *string) context.Context {
	return context.WithValue(ctx, originKey{}, origin)
}

// lookUp asks all volumes for a pack at once, so that an unreachable one delays only its own packs.
// A listing would take too long for a single file of a large repository.
func (r *Router) lookUp(ctx context.Context, volumes []Location, name string) (Location, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer func() { time.AfterFunc(lookupGrace, cancel) }()

	type answer struct {
		volume Location
		err    error
	}

	answers := make(chan answer, len(volumes))
	for _, volume := range volumes {
		go func() {
			defer panics.Recover(func(caught error) { answers <- answer{volume, caught} })

			answers <- answer{volume, r.send(ctx, volume, func(ctx context.Context, c *blob.Client) error {
				_, err := c.Stat(ctx, name)
				return err
			})}
		}()
	}

	var failure error
	for range volumes {
		a := <-answers
		if a.err == nil {
			return a.volume, nil
		}
		if failure == nil || errors.Is(failure, blob.ErrMissing) {
			failure = a.err // any other error takes precedence over "missing"
		}
	}

	return Location{}, failure
}

// recall returns the volume of a pack if that is known without a request.
func (r *Router) recall(volumes []Location, name string) (volume Location, known bool) {
	if len(volumes) == 1 {
		return volumes[0], true
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if i := indexOf(volumes, r.packVolumes[name]); i >= 0 {
		return volumes[i], true
	}

	return Location{}, false
}

func (r *Router) remember(name string, volume Location) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.packVolumes) >= maxRemembered {
		clear(r.packVolumes)
	}

	r.packVolumes[name] = volume.Namespace
}

func (r *Router) forget(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	delete(r.packVolumes, name)
}

// List is like [blob.Client.List]. It fails unless it has the packs of all volumes.
func (r *Router) List(ctx context.Context, prefix string, visit func(blob.Info) error) error {
	if prefix != "" && !IsPack(prefix) {
		return r.first.List(ctx, prefix, visit)
	}

	volumes, err := r.allVolumes(ctx)
	if err != nil {
		return err
	}
	if len(volumes) == 1 {
		return r.first.List(ctx, prefix, visit)
	}

	all, err := r.merge(ctx, volumes, func(ctx context.Context, c *blob.Client) (listed []blob.Info, err error) {
		err = c.List(ctx, prefix, func(info blob.Info) error {
			listed = append(listed, info)
			return nil
		})

		return listed, err
	})
	if err != nil {
		return err
	}

	for _, info := range all {
		if err := visit(info); err != nil {
			return err
		}
	}

	return nil
}

// ListAll is like [blob.Client.ListAll]. It fails unless it has the packs of all volumes.
func (r *Router) ListAll(ctx context.Context) ([]blob.Info, error) {
	volumes, err := r.allVolumes(ctx)
	if err != nil {
		return nil, err
	}

	return r.merge(ctx, volumes, func(ctx context.Context, c *blob.Client) ([]blob.Info, error) {
		return c.ListAll(ctx)
	})
}

// ListWithLost is like [blob.Client.ListWithLost], for blobs other than data packs.
func (r *Router) ListWithLost(ctx context.Context, prefix string) ([]blob.Info, error) {
	return r.first.ListWithLost(ctx, prefix)
}

// DoubtFirstCopy is like [blob.Client.DoubtFirstCopy], for the volume with the indexes.
func (r *Router) DoubtFirstCopy() { r.first.DoubtFirstCopy() }

// merge returns the listings of the volumes as one, sorted by name and without duplicates. From additional
// volumes, it takes only packs. A pack is in two volumes if the answer to its upload was lost just before the
// router switched to a new volume.
func (r *Router) merge(
	ctx context.Context,
	volumes []Location,
	list func(context.Context, *blob.Client) ([]blob.Info, error),
) (all []blob.Info, err error) {
	for i, volume := range volumes {
		err := r.send(ctx, volume, func(ctx context.Context, c *blob.Client) error {
			listed, err := list(ctx, c)
			all = append(all, slices.DeleteFunc(listed, func(b blob.Info) bool { return i > 0 && !IsPack(b.Name) })...)

			return err
		})
		if err != nil {
			return nil, err
		}
	}

	slices.SortFunc(all, func(a, b blob.Info) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(b.Size, a.Size)) // prefer the intact copy
	})

	return slices.CompactFunc(all, func(a, b blob.Info) bool { return a.Name == b.Name }), nil
}
