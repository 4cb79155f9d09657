package volume

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/internal/advice"

	"bcm/agent/storage/blob"
)

const (
	packPrefix   = "p"           // of the names of data packs
	markerPrefix = "bcm.volume." // of the names of markers; the namespace of the volume follows
)

// IsPack reports whether a blob is a data pack, which may be in any volume.
func IsPack(name string) bool { return strings.HasPrefix(name, packPrefix) }

// Router has the methods of [blob.Client] for all volumes of a repository. They take the additional
// volumes from their context; see [WithSet]. They are safe for concurrent use.
type Router struct {
	first     *blob.Client
	namespace string // of the first volume
	options   blob.Options

	mu          sync.Mutex
	clients     map[Location]*blob.Client
	packVolumes map[string]string // by name: the namespaces of the packs that were read lately
}

// NewRouter returns a router for the repository whose first volume has the given client and
// namespace. The clients of additional volumes get the options.
func NewRouter(first *blob.Client, namespace string, options blob.Options) *Router {
	return &Router{
		first:       first,
		namespace:   namespace,
		options:     options,
		clients:     make(map[Location]*blob.Client),
		packVolumes: make(map[string]string),
	}
}

// request is a call to the storage of one volume.
type request func(context.Context, *blob.Client) error

// withFirst returns the first volume, followed by the additional ones.
func (r *Router) withFirst(further []Location) []Location {
	return append([]Location{{Namespace: r.namespace}}, further...)
}

// send sends a request to a volume.
func (r *Router) send(ctx context.Context, to Location, do request) error {
	if to.Namespace == r.namespace {
		return do(ctx, r.first)
	}

	client, err := r.clientOf(to)
	if err == nil {
		if operationOf(ctx).fence.Less(to.Fence) {
			ctx = blob.WithFence(ctx, to.Fence)
		}
		err = do(ctx, client)
	}

	if err != nil {
		return fmt.Errorf("volume %s: %w", to.Namespace, err)
	}

	return nil
}

func (r *Router) clientOf(volume Location) (*blob.Client, error) {
	if volume.URL == "" {
		return nil, fmt.Errorf("%w: no online storage has the volume; bcm storage repository show lists its copies",
			blob.ErrUnavailable)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	key := Location{Namespace: volume.Namespace, URL: volume.URL, HTTP: volume.HTTP}
	if client, ok := r.clients[key]; ok {
		return client, nil
	}

	client, err := blob.NewClient(volume.HTTP, []string{volume.URL}, volume.Namespace, r.options)
	if err == nil {
		r.clients[key] = client
	}

	return client, err
}

// allVolumes returns all volumes of the repository, for callers that must see every pack. It fails if a
// marker names a volume that the operation's set lacks, or if the set has only an incomplete copy of a
// volume.
func (r *Router) allVolumes(ctx context.Context) ([]Location, error) {
	var unknown []string
	err := r.first.List(ctx, markerPrefix, func(marker blob.Info) error {
		unknown = append(unknown, strings.TrimPrefix(marker.Name, markerPrefix))
		return nil
	})
	if err != nil {
		return nil, err
	}

	further, complete := operationOf(ctx).await(ctx, func(further []Location) bool {
		unknown = slices.DeleteFunc(unknown, func(namespace string) bool { return indexOf(further, namespace) >= 0 })
		return len(unknown) == 0
	})
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	if !complete {
		return nil, fmt.Errorf("%w: the repository has data in volume %s, which the cluster doesn't know, "+
			"as after a restore of its state; start the storage that has the volume, or run: "+
			"bcm storage repository extend %s --volume %s --storage STORAGE",
			blob.ErrUnavailable, unknown[0], advice.Quote(r.namespace), advice.Quote(unknown[0]))
	}

	for _, volume := range further {
		if volume.Incomplete {
			return nil, fmt.Errorf("volume %s: %w: only an incomplete copy can be read now",
				volume.Namespace, blob.ErrUnavailable)
		}
	}

	return r.withFirst(further), nil
}

func indexOf(volumes []Location, namespace string) int {
	return slices.IndexFunc(volumes, func(v Location) bool { return v.Namespace == namespace })
}

// Skew returns the greatest difference between this node's clock and that of a volume's storage.
func (r *Router) Skew(ctx context.Context) (time.Duration, error) {
	greatest := r.first.Skew().Abs()
	further, _ := operationOf(ctx).current()

	for _, volume := range further {
		err := r.send(ctx, volume, func(ctx context.Context, c *blob.Client) error {
			// Every response carries the storage's time. This listing is cheap, since only the first volume
			// has markers.
			err := c.List(ctx, markerPrefix, func(blob.Info) error { return nil })
			greatest = max(greatest, c.Skew().Abs())

			return err
		})
		if err != nil {
			return 0, err
		}
	}

	return greatest, nil
}

// Settle is [blob.Client.Settle] for the first volume. Late packs in the others do no harm without an index.
func (r *Router) Settle(ctx context.Context) error { return r.first.Settle(ctx) }
