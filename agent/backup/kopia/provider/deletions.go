package provider

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/internal/panics"
)

// parallelDeletions is the number that kopia uses, too.
const parallelDeletions = 16

// deletionQueue has the blobs that an operation wants to delete.
type deletionQueue struct {
	mu         sync.Mutex
	names      []string
	successors map[string][]string // of data packs
}

// DeleteBlob deletes a session marker. It queues other blobs for [Namespace.DeleteQueued], if the current
// operation may delete them.
func (s *Namespace) DeleteBlob(ctx context.Context, id kopiablob.ID) (err error) {
	defer Recover(ctx, &err)
	o, name := OperationOf(ctx), string(id)
	if blob.IsSessionMarker(name) {
		return s.delete(ctx, name)
	}
	if err := o.mayDelete(name); err != nil {
		return err
	}

	o.queue.mu.Lock()
	defer o.queue.mu.Unlock()

	o.queue.names = append(o.queue.names, name)
	return nil
}

// NoteSuccessors adds the successors of the queued data packs to the deletion lists; see [blob.SuccessorLine]. With
// keepMoved, the packs that have any leave the queue.
func (s *Namespace) NoteSuccessors(
	ctx context.Context, find func(ctx context.Context, pack string) []string, keepMoved bool,
) error {
	q := &OperationOf(ctx).queue
	q.mu.Lock()
	defer q.mu.Unlock()

	q.successors = make(map[string][]string)
	for _, name := range q.names {
		if volume.IsPack(name) && ctx.Err() == nil {
			q.successors[name] = find(ctx, name)
		}
	}

	if keepMoved {
		q.names = slices.DeleteFunc(q.names, func(name string) bool { return len(q.successors[name]) > 0 })
	}

	return context.Cause(ctx)
}

// DeleteQueued stores deletion lists with the queued blobs and the expired lists, and then deletes these.
func (s *Namespace) DeleteQueued(ctx context.Context, now time.Time) error {
	o := OperationOf(ctx)
	o.queue.mu.Lock()
	defer o.queue.mu.Unlock()

	lists, err := s.client.DeletionLists(ctx)
	if err != nil {
		return Classify(err)
	}

	names := o.queue.names
	for _, list := range lists {
		if list.Lost || len(o.queue.names) > 0 && now.Sub(list.Created) > blob.KeepDeletionLists {
			names = append(names, list.Name)
		}
	}

	o.queue.names = nil
	slices.Sort(names)
	const maxLines = 2 // of a pack
	for batch := range slices.Chunk(slices.Compact(names), blob.MaxDeletions/maxLines) {
		if err := s.deleteBatch(ctx, batch); err != nil {
			return err
		}
	}

	return nil
}

func (s *Namespace) deleteBatch(ctx context.Context, names []string) error {
	if err := OperationOf(ctx).indexGuard.beforeDelete(ctx, s, names); err != nil {
		return err
	}

	lines := slices.Clone(names)
	for _, name := range names {
		if successors, ok := OperationOf(ctx).queue.successors[name]; ok {
			lines = append(lines, blob.SuccessorLine(name, successors))
		}
	}

	if err := s.client.RecordDeletions(ctx, lines); err != nil {
		return Classify(err)
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelDeletions)
	for _, name := range names {
		group.Go(func() (err error) {
			defer panics.Recover(func(caught error) { err = caught })
			return s.delete(ctx, name)
		})
	}

	return group.Wait()
}

// delete also succeeds if the blob is too young for its storage: a later prune will find it again.
func (s *Namespace) delete(ctx context.Context, name string) error {
	o := OperationOf(ctx)
	if err := o.mayDelete(name); err != nil {
		return err
	}

	switch err := s.client.Delete(ctx, name); {
	case errors.Is(err, blob.ErrTooYoung):
		o.countTooYoung()
	case err != nil:
		o.Fail(err)
		return toKopiaError(err)
	default:
		o.countDeleted(name)
	}

	return nil
}
