package storedfiles

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// offlineGrace is how long a storage that counts as offline may take to answer. It may have lost
// only its connection to the managers that lead.
const offlineGrace = 3 * time.Second

// readContext is the context of one access to a storage.
type readContext struct {
	context.Context
	cancel       context.CancelCauseFunc
	stopWatching context.CancelFunc // ends the watch over the storage
}

// beginRead returns the context for an access. It ends with the reason when the storage is offline
// and does not answer.
func (f *Files) beginRead(ctx context.Context, s backend.Stored) *readContext {
	r := &readContext{stopWatching: func() {}}
	r.Context, r.cancel = context.WithCancelCause(ctx)
	if len(s.Repository.Storages) == 0 {
		return r
	}

	var watch context.Context
	watch, r.stopWatching = context.WithCancel(r.Context)
	go func() {
		if why := f.waitUntilOffline(watch, s); why != nil {
			r.cancel(why)
		}
	}()

	return r
}

// end releases the context.
func (r *readContext) end() {
	r.stopWatching()
	r.cancel(nil)
}

// withCause returns the reason for which the access was given up, or else err.
func (r *readContext) withCause(err error) error {
	why, ok := errors.AsType[*fsm.Error](context.Cause(r))
	if ok && err != nil {
		return why
	}
	return err
}

// sources returns the ids of the storages of which one must answer.
func sources(s backend.Stored) (ids []string) {
	for _, c := range s.Repository.Copies {
		if c.Namespace == s.Repository.Namespace && !c.Behind && s.Repository.AsOf == 0 {
			ids = append(ids, c.Storage.ID)
		}
	}
	if ids == nil {
		return []string{s.Repository.Storages[0].ID}
	}

	return ids
}

// waitUntilOffline waits until all sources have been offline for a while, and returns an error that
// says so. It returns nil when ctx ends.
func (f *Files) waitUntilOffline(ctx context.Context, s backend.Stored) error {
	var late <-chan time.Time
	for {
		v, err := f.cluster.View(ctx, fsm.Local())
		if err != nil {
			return nil //nolint:nilerr // only ctx can end it, and the reader returns that error
		}

		up := slices.DeleteFunc(sources(s), func(id string) bool {
			n, ok := v.Nodes.Get(id)
			return !ok || !n.Up()
		})
		if slices.ContainsFunc(up, func(id string) bool { return !f.isLost(id) }) {
			late = nil
		} else if late == nil {
			late = time.After(offlineGrace)
		}

		select {
		case <-late:
			if len(up) > 0 {
				return fsm.Errorf(fsm.Unavailable, "%s doesn't answer, and the managers have no leader; "+
					"start it or the missing managers, then try again", v.NodeName(up[0]))
			}
			return f.offlineError(v, s)
		case <-v.Stale():
		case <-time.After(offlineGrace):
		case <-ctx.Done():
			return nil
		}
	}
}

// offlineError returns the error for a backup whose storages are all offline, or whose storage has
// just gone offline.
func (f *Files) offlineError(v *fsm.View, s backend.Stored) error {
	what := "this repository"
	if b, ok := v.Backups.Get(s.Backup); ok {
		what = placement.DescribeData(v, b)
	}

	var storages []string
	for _, at := range s.Repository.Storages {
		storages = append(storages, at.ID)
	}

	if len(s.Repository.Copies) > 0 && s.Backup != "" {
		storages = sources(s) // the others lack the backup
	}

	w := placement.WhyUnreadable(v, what, storages)
	if w.Text == "" {
		return fsm.Errorf(fsm.Unavailable, "the storage went offline; try again to read another copy")
	}

	seen := ""
	if w.Since != 0 {
		seen = fmt.Sprintf(", last seen %v ago", max(f.now().Sub(w.Since.Time()).Round(time.Second), 0))
	}

	return fsm.Errorf(fsm.Unavailable, "%s%s; start it, then try again", w.Text, seen)
}
