package storage

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// recordDeletions stores deletion lists with the names.
func recordDeletions(store backend.Backend, ns string, names []string) error {
	for batch := range slices.Chunk(names, blob.MaxDeletions) {
		name, list := blob.NewDeletionList(batch)
		_, err := store.Put(backend.Upload{
			Namespace: ns,
			Name:      name,
			Size:      int64(len(list)),
			Sum:       sha256.Sum256(list),
		}, bytes.NewReader(list))
		if err != nil {
			return err
		}
	}

	return nil
}

// findListed returns those of the wanted blobs that a deletion list names. It reads only as many lists as it needs.
func (c *copyRun) findListed(ctx context.Context, wanted []blob.Info) (map[string]bool, error) {
	listed := make(map[string]bool, len(wanted))
	for _, b := range wanted {
		listed[b.Name] = false
	}

	open := len(wanted)
	if open == 0 {
		return listed, nil
	}

	return listed, c.readLists(ctx, func(name string) bool {
		found, isWanted := listed[name]
		if isWanted && !found {
			listed[name] = true
			open--
		}

		return open > 0
	})
}

// readLists calls visit with the lines of the deletion lists of both copies, the newest list first, until it returns
// false. A lost list names nothing.
func (c *copyRun) readLists(ctx context.Context, visit func(line string) bool) error {
	slices.SortFunc(c.lists, func(a, b blob.Info) int { return b.Created.Compare(a.Created) })

	for _, list := range c.lists {
		text, err := c.readList(ctx, list.Name)
		if isLost(err) {
			continue
		} else if err != nil {
			return err
		}

		for line := range strings.FieldsSeq(text) {
			if !visit(line) {
				return nil
			}
		}
	}

	return nil
}

func deletionLists(all []blob.Info) (lists []blob.Info) {
	for _, b := range all {
		if blob.IsDeletionList(b.Name) && !b.Lost && b.Size <= blob.MaxDeletionListSize {
			lists = append(lists, b)
		}
	}

	return lists
}

// readList reads a deletion list here, or else on the source.
func (c *copyRun) readList(ctx context.Context, name string) (string, error) {
	text, err := readStoredList(c.store, c.ns, name)
	if isLost(err) {
		err = c.source.Fetch(ctx, name, func(info blob.Info, body io.Reader) (err error) {
			text, err = readList(info, body)
			return err
		})
	}

	return text, err
}

// readStoredList reads a deletion list of a store. The text is empty after an error.
func readStoredList(store backend.Backend, ns, name string) (string, error) {
	r, err := store.GetAsOf(ns, name, time.Time{})
	if err != nil {
		return "", err
	}

	text, err := readList(r.Info, r)

	return text, errors.Join(err, r.Close())
}

// readList returns the text of a deletion list, which is empty after an error.
func readList(info blob.Info, body io.Reader) (string, error) {
	var text strings.Builder
	if err := backend.CopyChecked(&text, body, min(info.Size, blob.MaxDeletionListSize), info.Sum); err != nil {
		return "", markDamaged(err)
	}

	return text.String(), nil
}

// deleteAll deletes blobs, and gives up the lost ones among them.
func (c *copyRun) deleteAll(ctx context.Context, all []blob.Info) error {
	var lost []string

	// The lists go last, because an interrupted job needs them again.
	lists, others := partition(all, func(b blob.Info) bool { return blob.IsDeletionList(b.Name) })
	for _, b := range slices.Concat(others, lists) {
		if b.Lost {
			lost = append(lost, b.Name)
			continue
		}

		switch err := c.store.Delete(c.ns, b.Name, false); {
		case err == nil:
			c.report.Trimmed++
		case errors.Is(err, blob.ErrTooYoung): // a later job takes it, so nobody has to act
		case !errors.Is(err, blob.ErrMissing):
			return err
		}

		c.report.Extra--
	}

	_, err := c.store.GiveUp(ctx, c.ns, lost, c.throttle)
	return err
}
