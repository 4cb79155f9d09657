package storage

import (
	"errors"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// maxExpiryLists limits the size of a report. Beyond it, reading a whole copy is hardly more work.
const maxExpiryLists = 100

// findSuccessorLists returns the deletion lists that say where the contents of some deleted data packs are now.
func findSuccessorLists(store backend.Backend, ns string, packs []string) (fsm.Expiry, error) {
	if len(packs) == 0 {
		return fsm.Expiry{}, nil
	}

	lists, err := store.List(ns, blob.DeletionListPrefix, time.Time{})
	if err != nil {
		return fsm.Expiry{}, err
	}
	slices.SortFunc(lists, func(a, b blob.Info) int { return b.Created.Compare(a.Created) })

	var found []string
	open := slices.Clone(packs)
	for _, list := range deletionLists(lists) {
		text, err := readStoredList(store, ns, list.Name)
		if err != nil && !isLost(err) {
			return fsm.Expiry{}, err
		}

		successors, before := blob.ParseSuccessors(text), len(open)
		if !successors.AreKnown() {
			continue
		}

		open = slices.DeleteFunc(open, successors.Has)
		if len(open) < before {
			found = append(found, list.Name)
		}
		if len(open) == 0 && len(found) <= maxExpiryLists {
			return fsm.Expiry{Lists: strings.Join(found, " ")}, nil
		}
	}

	return fsm.Expiry{Unlisted: true}, nil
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
