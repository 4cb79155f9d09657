package dial

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	maxHosts     = 4096
	prepareEvery = 10 * time.Minute
)

// system is the book of this process. There is only one, as there is only one resolver.
var system = newBook(resolve)

// book has the addresses of host names.
type book struct {
	resolve func(ctx context.Context, host string) ([]netip.Addr, error)

	mu      sync.Mutex
	hosts   map[string]known
	lookups map[string]*lookup // the latest one of each host
	log     hclog.Logger
	file    string        // "" if nothing is saved
	unsaved bool          // hosts differs from the file
	saving  chan struct{} // closed when the writer ends; nil if there is none
}

// known has the addresses of a host from earlier lookups.
type known struct {
	Answer  []netip.Addr `json:"answer"`            // the latest one
	Worked  netip.Addr   `json:"worked,omitzero"`   // of the latest connection
	Deleted bool         `json:"deleted,omitempty"` // a name server has said "no such host" since
}

// addresses returns the most likely address first.
func (k known) addresses() []netip.Addr {
	ips := moveToFront(k.Answer, k.Worked)
	if !slices.Contains(ips, k.Worked) {
		ips = append(ips, k.Worked)
	}

	return slices.DeleteFunc(ips, func(ip netip.Addr) bool { return !ip.IsValid() })
}

func newBook(resolve func(context.Context, string) ([]netip.Addr, error)) *book {
	return &book{
		resolve: resolve,
		hosts:   map[string]known{},
		lookups: map[string]*lookup{},
		log:     hclog.NewNullLogger(),
	}
}

// Prepare looks up a host or host:port in the background, unless that was done lately. It is for
// hosts that are needed only after a failure, which may take the name servers with it.
func Prepare(host string) {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}

	system.mu.Lock()
	last := system.lookups[host]
	system.mu.Unlock()

	if needsNameServer(host) && (last == nil || time.Since(last.began) > prepareEvery) {
		system.lookUp(host)
	}
}

// Learn is [Prepare] for a command, which would end before a slow answer. It waits unless the host is known.
func Learn(ctx context.Context, host string) {
	if !needsNameServer(host) {
		return
	}

	if l := system.lookUp(host); len(l.known.addresses()) == 0 {
		l.wait(ctx, lookupTimeout)
	}
}

// Moved waits for late answers, and reports whether a host has left its known
// address. A command calls it before it gives up: it would end before a slow answer each time.
func Moved(ctx context.Context) bool { return system.moved(ctx) }

func (b *book) moved(ctx context.Context) bool {
	b.mu.Lock()
	lookups := slices.Collect(maps.Values(b.lookups))
	b.mu.Unlock()

	return slices.ContainsFunc(lookups, func(l *lookup) bool {
		old := l.known.addresses()
		answered := len(old) > 0 && l.wait(ctx, lookupTimeout-time.Since(l.began)) && l.err == nil
		return answered && !slices.Contains(l.answer, old[0])
	})
}

// lookUp starts a lookup, or returns the one that runs.
func (b *book) lookUp(host string) *lookup {
	b.mu.Lock()
	defer b.mu.Unlock()

	last := b.lookups[host]
	if last != nil && !last.ended() {
		return last
	}

	l := &lookup{
		host:     host,
		began:    time.Now(),
		known:    b.hosts[host],
		hopeless: last != nil && isTimeout(last.err) && time.Since(last.began) < 2*lookupTimeout,
		done:     make(chan struct{}),
	}
	put(b.lookups, host, l)
	go b.run(l, last != nil && last.err != nil)

	return l
}

func (b *book) run(l *lookup, failedBefore bool) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	l.answer, l.err = b.resolve(ctx, l.host)

	b.mu.Lock()
	defer b.mu.Unlock()
	defer close(l.done)

	k, isKnown := b.hosts[l.host]
	switch {
	case l.err == nil:
		b.set(l.host, known{Answer: l.answer, Worked: k.Worked})
	case isKnown:
		k.Deleted = k.Deleted || isNotFound(l.err)
		b.set(l.host, k)

		if !failedBefore {
			b.log.Warn("a host name can't be looked up any more; check the name servers",
				"host", l.host, "remembered", k.addresses(), "error", l.err)
		}
	}
}

func (b *book) setWorked(host string, ip netip.Addr) {
	b.mu.Lock()
	defer b.mu.Unlock()

	k := b.hosts[host]
	k.Worked = ip
	b.set(host, k)
}

// set needs the lock. Another order of the same addresses is not worth a write.
func (b *book) set(host string, k known) {
	old := b.hosts[host]
	put(b.hosts, host, k)

	isNew := func(ip netip.Addr) bool { return !slices.Contains(old.Answer, ip) }
	otherAnswer := len(k.Answer) != len(old.Answer) || slices.ContainsFunc(k.Answer, isNew)
	if b.unsaved || otherAnswer || k.Worked != old.Worked || k.Deleted != old.Deleted {
		b.save()
	}
}

// put adds a host to a map. A full map loses any other one.
func put[T any](hosts map[string]T, host string, value T) {
	delete(hosts, host)
	for other := range hosts {
		if len(hosts) < maxHosts {
			break
		}
		delete(hosts, other)
	}

	hosts[host] = value
}
