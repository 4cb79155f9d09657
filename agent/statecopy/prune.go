package statecopy

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// prune deletes old copies. If a storage is offline, or a copy has not reached the minimum age
// there, a later run deletes it.
func (k *Keeper) prune(ctx context.Context, v *fsm.View, s fsm.StateCopies, newest fsm.StateCopy) {
	if k.cfg.TimeIsSure != nil && !k.cfg.TimeIsSure() {
		return
	}

	_, online := storagesOf(v)
	for _, n := range online {
		err := k.onStorage(ctx, v, n, func(ctx context.Context, c *blob.Client) error {
			return k.pruneStorage(ctx, c, s, slices.Contains(newest.Storages, n.ID))
		})
		if err != nil && !errors.Is(err, blob.ErrTooYoung) && ctx.Err() == nil {
			k.cfg.Log.Warn("old copies of the state can't be deleted", "storage", n.Name, "error", err)
		}
	}
}

func (k *Keeper) pruneStorage(ctx context.Context, c *blob.Client, s fsm.StateCopies, current bool) error {
	all, err := c.ListAll(ctx)
	if err != nil {
		return err
	}

	var names []string
	var errs []error
	for _, info := range all {
		if info.Lost { // damaged; other copies exist
			errs = append(errs, c.Delete(ctx, info.Name))
			continue
		}
		names = append(names, info.Name)
	}

	for _, name := range expiredCopies(names, s, current, time.Now()) {
		errs = append(errs, c.Delete(ctx, name))
	}

	return errors.Join(errs...)
}

// nameTimeFormat is the format of the time with which the name of a copy begins. Names must not
// begin with an s, which storages reserve for markers of kopia's sessions.
const nameTimeFormat = "20060102T150405Z"

// Suffix is the suffix of the copies' names. The names sort by time of creation.
const Suffix = ".bcmkit"

// Name returns the name of the copy of a state.
func Name(at time.Time, index uint64) string {
	return at.UTC().Format(nameTimeFormat) + "-" + strconv.FormatUint(index, 10) + Suffix
}

// CreationTime reads the time in the name of a copy. It returns false for other names.
func CreationTime(name string) (time.Time, bool) {
	begin, _, _ := strings.Cut(name, "-")
	t, err := time.Parse(nameTimeFormat, begin)
	return t, err == nil
}

// expiredCopies returns the names of copies that a storage may delete. current reports whether the
// storage has the newest copy. A storage without it eventually deletes all its copies.
func expiredCopies(names []string, s fsm.StateCopies, current bool, now time.Time) (old []string) {
	slices.Sort(names)
	slices.Reverse(names)
	days := make(map[string]bool)
	kept := 0
	for _, name := range names {
		at, ok := CreationTime(name)
		if !ok {
			continue // not a copy of the state
		}
		if at.After(now) {
			continue // names that somebody has put into a bucket must not displace the newest copies
		}

		day := at.Format(time.DateOnly)
		switch {
		case !current && now.Sub(at) > time.Duration(s.KeepDaily+1)*24*time.Hour:
			old = append(old, name)
		case kept < s.KeepLast:
			kept++
			days[day] = true
		case !days[day] && len(days) < s.KeepDaily:
			days[day] = true
		default:
			old = append(old, name)
		}
	}

	return old
}
