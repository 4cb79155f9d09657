package volume

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Location says where an additional volume is found.
type Location struct {
	Namespace  string
	URL        string       // of the storage; "" if none is available
	HTTP       *http.Client // authenticates this node and verifies the storage
	Fence      blob.Fence   // of the volume's last change; a storage that hasn't seen it yet asks for a retry
	Incomplete bool         // this copy of the volume may lack packs that another copy has
}

// Set has the additional volumes of a repository for one operation. The zero value has none.
type Set struct {
	// Current returns the volumes, the oldest first, and a channel that is closed when they may have
	// changed. The channel is nil if they never do.
	Current func() (further []Location, changed <-chan struct{})
	// Stripes returns the namespaces of the volumes that share the new packs. It may be nil, or return none.
	Stripes func() []string

	// Request asks for an additional volume, because the one with the given namespace is full. It returns
	// an error if none will come. It is nil if the operation can't ask.
	Request func(ctx context.Context, full string) error
}

// Fixed returns a set that never changes.
func Fixed(further ...Location) Set {
	return Set{Current: func() ([]Location, <-chan struct{}) { return further, nil }}
}

// changeTimeout is how long an operation waits for a volume that should appear in its set.
const changeTimeout = 30 * time.Second

// operation is what a router knows about the operation of a context.
type operation struct {
	set   Set
	fence blob.Fence

	marked sync.Map // namespaces whose markers this operation has stored
	full   sync.Map // namespaces of the volumes that have refused a pack

	sharing blob.Sharing
	turn    atomic.Uint32 // of equal stripes; it starts at random, so that small backups use all of them

	requestMu   sync.Mutex // held during a request, so that parallel uploads send only one
	noSuccessor sync.Map   // namespaces of full volumes for which a request brought no new volume
}

type operationKey struct{}

// WithSet returns a context in which routers use the given volumes. fence is that of the order.
func WithSet(ctx context.Context, set Set, fence blob.Fence) context.Context {
	o := &operation{set: set, fence: fence}
	o.turn.Store(rand.Uint32())
	return context.WithValue(ctx, operationKey{}, o)
}

// operationOf returns the operation of a context, or one without additional volumes.
func operationOf(ctx context.Context) *operation {
	if o, ok := ctx.Value(operationKey{}).(*operation); ok {
		return o
	}
	return &operation{}
}

func (o *operation) current() ([]Location, <-chan struct{}) {
	if o.set.Current == nil {
		return nil, nil
	}
	return o.set.Current()
}

// await waits until the volumes meet a condition, and returns the last ones that it has seen. It
// gives up when ctx ends, after [changeTimeout], or at once if the set never changes.
func (o *operation) await(ctx context.Context, condition func([]Location) bool) (further []Location, met bool) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()

	for {
		further, changed := o.current()
		if condition(further) {
			return further, true
		}
		if changed == nil {
			return further, false
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return further, false
		}
	}
}

func (o *operation) stripes() []string {
	if o.set.Stripes == nil {
		return nil
	}
	return o.set.Stripes()
}

// CountOpen returns the number of volumes to which the operation of ctx writes packs.
func CountOpen(ctx context.Context) int { return max(len(operationOf(ctx).stripes()), 1) }

// CountReadable returns the number of volumes from which the operation of ctx should read at once.
func CountReadable(ctx context.Context) int {
	further, _ := operationOf(ctx).current()
	return min(1+len(further), fsm.MaxStripes)
}
