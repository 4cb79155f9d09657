package volume

import (
	"context"
	"net/http"
	"sync"
	"time"

	"bcm/agent/storage/blob"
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

	requestMu   sync.Mutex // held during a request, so that parallel uploads send only one
	noSuccessor sync.Map   // namespaces of full volumes for which a request brought no new volume
}

type operationKey struct{}

// WithSet returns a context in which routers use the given volumes. fence is that of the order.
func WithSet(ctx context.Context, set Set, fence blob.Fence) context.Context {
	return context.WithValue(ctx, operationKey{}, &operation{set: set, fence: fence})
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
