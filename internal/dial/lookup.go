package dial

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	lookupTimeout = 15 * time.Second
	patience      = 700 * time.Millisecond // of callers that have other addresses, from the start of a lookup
)

// lookup is one question to the name servers. All who need the host meanwhile share it.
type lookup struct {
	host     string
	began    time.Time
	known    known // when it began
	hopeless bool  // the previous lookup has timed out

	done   chan struct{} // closed when the fields below are set
	answer []netip.Addr
	err    error
}

// Lookup returns the addresses that a connection to a host would try, at least one. It is for
// libraries that connect by themselves.
func Lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	if !needsNameServer(host) {
		return resolve(ctx, host)
	}
	return system.lookUp(host).addresses(ctx, false)
}

// addresses returns the answer, or the known addresses if it fails or is late.
func (l *lookup) addresses(ctx context.Context, unverified bool) ([]netip.Addr, error) {
	old := l.known.addresses()
	if unverified && l.known.Deleted {
		old = nil
	}

	limit := lookupTimeout
	if len(old) > 0 {
		limit = patience - time.Since(l.began)
		if deadline, ok := ctx.Deadline(); ok {
			limit = min(limit, time.Until(deadline)/3) // the caller needs the rest
		}
	}

	ended := l.wait(ctx, limit)
	switch {
	case ended && l.err == nil:
		return moveToFront(l.answer, l.known.Worked), nil
	case ended && unverified && isNotFound(l.err):
		return nil, l.err
	case len(old) > 0:
		return old, nil
	case ended:
		return nil, l.err
	}

	return nil, &net.DNSError{
		UnwrapErr: cmp.Or(ctx.Err(), context.DeadlineExceeded),
		Err:       "no name server has answered in time",
		Name:      l.host,
		IsTimeout: true,
	}
}

// wait reports whether the lookup has ended within a time.
func (l *lookup) wait(ctx context.Context, limit time.Duration) bool {
	if l.hopeless {
		limit = min(limit, patience-time.Since(l.began))
	}

	select {
	case <-l.done:
	case <-ctx.Done():
	case <-time.After(limit):
	}

	return l.ended()
}

func (l *lookup) ended() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// moveToFront returns a copy of a list that begins with first, if it contains that.
func moveToFront(ips []netip.Addr, first netip.Addr) []netip.Addr {
	i := slices.Index(ips, first)
	if i < 0 {
		return slices.Clone(ips)
	}
	return slices.Concat(ips[i:i+1], ips[:i], ips[i+1:])
}

func isNotFound(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsTimeout
}
