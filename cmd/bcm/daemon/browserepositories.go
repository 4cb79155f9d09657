package daemon

import (
	"context"
	"errors"
	"time"

	"bcm/api/backend"
)

// byRepository splits backups into runs that are in one repository. There are several if their
// client got a new repository.
func byRepository(backups []backend.Stored) (runs [][]backend.Stored) {
	for i, s := range backups {
		if i == 0 || s.Repository.Namespace != backups[i-1].Repository.Namespace {
			runs = append(runs, nil)
		}

		runs[len(runs)-1] = append(runs[len(runs)-1], s)
	}

	return runs
}

// Find searches backups for a file name. The backups of an unreadable former repository don't count as searched.
func (f storedFiles) Find(ctx context.Context, q backend.FileQuery) (all backend.FileFindings, err error) {
	began := time.Now()
	for i, run := range byRepository(q.Backups) {
		one := q
		one.Backups = run
		if i > 0 && q.Limit > 0 {
			one.Limit -= len(all.Found)
		}
		if i > 0 && q.Timeout > 0 {
			one.Timeout -= time.Since(began)
		}
		if all.Partial || q.Limit > 0 && one.Limit <= 0 || q.Timeout > 0 && one.Timeout <= 0 {
			all.Partial = true
			break
		}

		got, err := f.findIn(ctx, one)
		if err != nil && i == 0 {
			return all, err
		}

		all.Found = append(all.Found, got.Found...)
		all.Searched += got.Searched
		all.Partial = got.Partial
	}

	return all, nil
}

// History returns the versions of a path across backups.
func (f storedFiles) History(
	ctx context.Context,
	backups []backend.Stored,
	name string,
) ([]backend.FileVersion, error) {
	var all []backend.FileVersion
	var unsearched error
	for _, run := range byRepository(backups) {
		versions, err := f.historyIn(ctx, run, name)
		if errors.Is(err, backend.ErrUnsearched) {
			unsearched = err
		} else if err != nil {
			return nil, err
		}

		all = append(all, versions...)
	}

	return all, unsearched
}
