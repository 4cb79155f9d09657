package source

import (
	"context"
	"strings"

	"github.com/kopia/kopia/fs"
)

// kopia passes an entry to another worker only if one is idle. Otherwise the worker of the directory
// reads the entry itself, and nobody passes on the next ones meanwhile. So kopia gets an entry only
// when a ticket is free, and it has more workers than there are tickets.

// maxLargeDirs is how many directories with more than one batch of names are read at once at each
// depth. kopia keeps all their entries in memory, and a few of them keep the server busy.
const maxLargeDirs = 4

// tickets is a counting semaphore.
type tickets chan struct{}

// takeTicket waits for one of two kinds of tickets, and returns the kind that it has taken. It
// prefers the first. Either may be nil.
func takeTicket(ctx context.Context, first, second tickets) (tickets, error) {
	select {
	case first <- struct{}{}:
		return first, nil
	default:
	}

	select {
	case first <- struct{}{}:
		return first, nil
	case second <- struct{}{}:
		return second, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// giveBack returns the ticket that was taken from *t, if there is one.
func (t *tickets) giveBack() {
	if *t != nil {
		<-*t
		*t = nil
	}
}

// Close gives back the ticket of the node.
func (n *diskNode) Close() { n.ticket.giveBack() }

// disk returns the part that all types of nodes on disk share.
func (n *diskNode) disk() *diskNode { return n }

// withTickets returns the iterator from which kopia gets the entries of the directory. It takes a
// ticket for each entry, which holds it until it is closed.
func (d *dirNode) withTickets(entries fs.DirectoryIterator) fs.DirectoryIterator {
	if d.limiter().files == nil || d.reader.onlyCounts() {
		return entries
	}

	return &ticketIterator{DirectoryIterator: entries, limiter: d.limiter(), ownDir: make(tickets, 1)}
}

type ticketIterator struct {
	fs.DirectoryIterator
	limiter *ioLimiter
	// ownDir always allows one subdirectory. Without it, directories could hold all tickets while they
	// wait for their subdirectories.
	ownDir tickets
	last   *diskNode // the latest result of Next
}

// Next waits until the next entry may be read, and returns it.
func (it *ticketIterator) Next(ctx context.Context) (fs.Entry, error) {
	it.last = nil
	e, err := it.DirectoryIterator.Next(ctx)
	onDisk, ok := e.(interface{ disk() *diskNode })
	if err != nil || !ok {
		return e, err
	}

	n := onDisk.disk()
	if e.IsDir() {
		n.ticket, err = takeTicket(ctx, it.ownDir, it.limiter.dirs)
	} else {
		n.ticket, err = takeTicket(ctx, it.limiter.files, nil)
	}

	if err != nil {
		return nil, err
	}

	it.last = n
	return e, nil
}

// Close also gives back the ticket of the last entry, which kopia drops if it is cancelled. After
// passing an entry to another worker, kopia always calls Next again.
func (it *ticketIterator) Close() {
	if it.last != nil {
		it.last.Close()
	}

	it.DirectoryIterator.Close()
}

// waitIfLarge waits for the turn of a directory whose first names fill a batch. Each depth has
// tickets of its own, so that no directory waits for one above it.
func (d *dirNode) waitIfLarge(ctx context.Context, names []string) (err error) {
	limits := d.reader.limits
	if !limits.hasRemote || len(names) < readdirBatch || d.rel == "." {
		return nil
	}

	depth := strings.Count(d.rel, "/")

	limits.mu.Lock()
	if limits.largeDirs[depth] == nil {
		limits.largeDirs[depth] = make(tickets, maxLargeDirs)
	}

	atDepth := limits.largeDirs[depth]
	limits.mu.Unlock()

	d.largeTicket, err = takeTicket(ctx, atDepth, nil)
	return err
}
