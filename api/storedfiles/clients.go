package storedfiles

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// maxClientsPerPart is the maximum number of clients in one part of a search.
const maxClientsPerPart = 256

// Client is a client with its backups to search, newest first. There is at least one.
type Client struct {
	*fsm.Client
	Backups []*fsm.Backup
}

// Compare orders clients for a search, those with newer backups first. The other client is given by
// the start of its newest backup and by its id.
func (c Client) Compare(at table.Time, id string) int {
	return cmp.Or(cmp.Compare(at, c.Backups[0].Date()), cmp.Compare(c.ID, id))
}

// Search searches the backups of many clients for a file name, a part of them at a time.
type Search struct {
	Files       backend.Files
	View        *fsm.View
	Open        func([]*fsm.Backup) ([]backend.Stored, error) // returns the access to the backups of a client
	PartTimeout time.Duration                                 // time limit of one part

	Found  []backend.ClientFile // newest backup first
	Missed []backend.MissedClient
}

// Part searches clients in their order until the time is over, and returns how many it has covered.
func (s *Search) Part(ctx context.Context, clients []Client, q backend.FileQuery) (done int, err error) {
	var all []backend.FileQuery
	var clientIndexes []int // the index of the client of each query
	for i, c := range clients {
		if s.unreachable(c) != nil {
			continue // it is reported below
		}

		one := q
		if one.Backups, err = s.Open(c.Backups); err != nil {
			return 0, err
		}

		all = append(all, one)
		clientIndexes = append(clientIndexes, i)
		if len(all) == maxClientsPerPart {
			break
		}
	}

	results := runQueries(ctx, s.Files, all, s.PartTimeout)
	done = len(clients)
	if len(results) < len(all) || len(all) == maxClientsPerPart {
		done = clientIndexes[max(len(results)-1, 0)] + 1
	}

	n := 0
	for i, c := range clients[:done] {
		if n < len(results) && clientIndexes[n] == i {
			s.add(c, results[n], q.Limit)
			n++
			continue
		}

		s.Missed = append(s.Missed, *s.unreachable(c))
	}

	slices.SortStableFunc(s.Found, func(a, b backend.ClientFile) int { return b.StartedAt.Compare(a.StartedAt) })
	return done, ctx.Err()
}

// unreachable returns why the backups of a client can't be read, or nil if a storage with its data
// is online.
func (s *Search) unreachable(c Client) *backend.MissedClient {
	r, ok := s.View.Repositories.Get(c.Backups[0].Repository)
	if !ok {
		return nil
	}

	storages := dispatch.StoragesWithData(s.View, r)
	missed := &backend.MissedClient{Client: c.Name}
	for _, id := range storages {
		n, ok := s.View.Nodes.Get(id)
		if !ok {
			continue
		}
		if n.Up() {
			return nil
		}

		missed.Unavailable = append(missed.Unavailable, n.Name)
	}

	slices.Sort(missed.Unavailable)
	missed.Reason = placement.WhyUnreadable(s.View, placement.DescribeData(s.View, c.Backups[0]), storages).Text

	return missed
}

// add adds the result for one client.
func (s *Search) add(c Client, r result, limit int) {
	byID := make(map[string]*fsm.Backup, len(c.Backups))
	for _, b := range c.Backups {
		byID[b.ID] = b
	}

	for _, f := range r.Found {
		f.StartedAt = byID[f.Backup].Date().Time()
		if task := byID[f.Backup].Task; task != "" {
			f.Task = model.TaskName(s.View, task)
		}
		s.Found = append(s.Found, backend.ClientFile{FoundFile: f, Client: c.Name})
	}

	coverage := fmt.Sprintf("%d of %s searched", r.Searched, fsm.Plural(len(c.Backups), "backup"))
	reason := ""
	switch {
	case r.Err != nil:
		reason = r.Err.Error()
	case r.Partial && len(r.Found) >= limit:
		reason = fmt.Sprintf("it has more matches than the limit of %d; search this client alone", limit)
	case r.Partial:
		reason = fmt.Sprintf("%s within the limits of time and memory; search this client alone", coverage)
	case r.Searched < len(c.Backups):
		reason = fmt.Sprintf("%s: %v", coverage, backend.ErrUnsearched)
	}

	if reason != "" {
		s.Missed = append(s.Missed, backend.MissedClient{Client: c.Name, Reason: reason})
	}
}
