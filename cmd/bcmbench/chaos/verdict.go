package chaos

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/cmd/bcmbench/process"
	"bcm/cmd/bcmbench/report"
	"bcm/fsm"
)

// slot is a scheduled backup as returned by the API.
type slot struct {
	ID, Task, Client, Status, Snapshot, Node string
	Slot, Error                              *string
	Attempt                                  int
	CreatedAt                                time.Time `json:"created_at"`
}

func (s *slot) ended() bool     { return fsm.Status(s.Status).Ended() }
func (s *slot) succeeded() bool { return isSuccess(s.Status) }

// isSuccess reports whether a status is that of a backup that succeeded, with or without warnings.
func isSuccess(status string) bool {
	return status == string(fsm.Succeeded) || status == string(fsm.Warning)
}

// verdict has the results of the checks.
type verdict struct {
	run      *chaos
	slots    []*slot
	attempts []*observedAttempt

	mu       sync.Mutex
	problems []error

	// Numbers of violations.
	duplicates     int // slots with two backups or two results
	overlapping    int
	stuck          int
	lostResults    int // backups that did not succeed, or that succeeded on no agent
	lostWrites     int
	damaged        int // backups whose verification failed
	differentTrees int // restored trees that differ from their source

	// Numbers of what was checked.
	verified               int
	equalTrees             int // restored trees that equal their source
	replicatedRepositories int // repositories with complete copies
	restoresFromCopies     int // restores while the first storage was down
	acceptedResults        int // in the audit trail
	assignments            int // attempts assigned to nodes
}

// addProblem records a violation.
func (v *verdict) addProblem(count *int, format string, args ...any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	*count++
	v.problems = append(v.problems, fmt.Errorf(format, args...))
}

// checkGuarantees waits until all backups have ended and runs the checks.
func (c *chaos) checkGuarantees(ctx context.Context) (*verdict, error) {
	v := &verdict{run: c}
	if err := v.awaitBackups(ctx); err != nil {
		return nil, err
	}

	v.checkSlots()
	checks := []func(context.Context) error{
		v.checkWrites, v.checkResults, v.checkAttempts, v.verifyAll, v.restoreAll, v.checkCopies, v.checkReplicas,
	}
	for _, check := range checks {
		if err := check(ctx); err != nil {
			return nil, errors.Join(append(v.problems, err)...)
		}
	}

	return v, nil
}

// awaitBackups waits until all backups have ended, up to finishTimeout.
func (v *verdict) awaitBackups(ctx context.Context) error {
	waitErr := process.RetryUntilSuccess(ctx, finishTimeout, func() (err error) {
		if v.slots, err = listAll[*slot](ctx, v.run.grid, "/v1/backups?sort=created_at"); err != nil {
			return err
		}
		if i := slices.IndexFunc(v.slots, func(s *slot) bool { return !s.ended() }); i >= 0 {
			return fmt.Errorf("backup %s is %s", v.slots[i].ID, v.slots[i].Status)
		}

		return nil
	})
	if len(v.slots) == 0 {
		return cmp.Or(waitErr, errors.New("there are no backups"))
	}

	return ctx.Err()
}

// checkSlots checks that each slot has one backup, and that it succeeded.
func (v *verdict) checkSlots() {
	seen := make(map[string]string)
	for _, s := range v.slots {
		switch {
		case s.Slot == nil:
			v.addProblem(&v.duplicates, "backup %s has no slot", s.ID)
			continue
		case !s.ended():
			v.addProblem(&v.stuck, "backup %s is stuck as %s in attempt %d on %s", s.ID, s.Status, s.Attempt, s.Node)
		case !s.succeeded() || s.Snapshot == "":
			v.addProblem(&v.lostResults, "backup %s ended as %s after %d attempts: %s",
				s.ID, s.Status, s.Attempt, deref(s.Error))
		}

		key := s.Task + " " + *s.Slot
		if other, ok := seen[key]; ok {
			v.addProblem(&v.duplicates, "slot %s has backups %s and %s", key, other, s.ID)
		}

		seen[key] = s.ID
	}
}

func deref(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// checkResults checks that the audit trail has exactly one accepted result per slot. Repeated
// reports change nothing and have no detail.
func (v *verdict) checkResults(ctx context.Context) error {
	type event struct {
		Action, Result, Detail string
		Object                 struct{ ID string }
	}

	events, err := listAll[event](ctx, v.run.grid, "/v1/events?q=backup.")
	if err != nil {
		return err
	}

	accepted := make(map[string]int)
	for _, e := range events {
		switch {
		case e.Action == "backup.assign" && e.Result == "ok":
			v.assignments++
		case e.Action == "backup.finish" && e.Result == "ok" && isSuccess(e.Detail):
			accepted[e.Object.ID]++
			v.acceptedResults++
		}
	}

	for _, s := range v.slots {
		n := accepted[s.ID]
		missing := n == 0 && s.succeeded()
		if n > 1 || missing {
			v.addProblem(&v.duplicates, "backup %s has %d accepted results", s.ID, n)
		}
	}

	return nil
}

// checkAttempts checks that no two attempts of a run, or of two runs of a task, overlapped, and
// that the grid's results agree with those on the agents.
func (v *verdict) checkAttempts(context.Context) error {
	attempts, err := readMarks(filepath.Join(v.run.dir, "marks"))
	if err != nil {
		return err
	}

	v.attempts = attempts
	markDeaths(attempts, v.run.killer.deaths)

	byRun := func(l *observedAttempt) string { return l.run }
	byTask := func(l *observedAttempt) string { return l.task }
	for _, key := range []func(*observedAttempt) string{byRun, byTask} {
		for _, what := range overlaps(attempts, key) {
			v.addProblem(&v.overlapping, "%s", what)
		}
	}

	ended := make(map[attemptKey]bool)
	for _, l := range attempts {
		if l.end.IsZero() {
			v.addProblem(&v.stuck, "%s attempt %d did not end on the agent with pid %d", l.run, l.number, l.agent)
		}

		ended[l.attemptKey] = ended[l.attemptKey] || isSuccess(l.status)
	}

	for _, s := range v.slots {
		if s.succeeded() && !ended[attemptKey{s.ID, s.Attempt}] {
			v.addProblem(&v.lostResults, "backup %s is %s by attempt %d, which succeeded on no agent",
				s.ID, s.Status, s.Attempt)
		}
	}

	return nil
}

// jobStats are the figures of an ended job.
type jobStats struct{ Files, Warnings int64 }

// runJob starts a job by a request to path and waits for its end. statusPath, followed by the job's
// id, returns its status.
func (v *verdict) runJob(ctx context.Context, path, statusPath string, in any) (stats jobStats, err error) {
	var job struct {
		ID, Status string
		Error      *string
		Stats      jobStats
	}
	if err := v.run.grid.Call(ctx, http.MethodPost, path, in, &job); err != nil {
		return stats, err
	}

	err = process.RetryUntilSuccess(ctx, checkTimeout, func() error {
		if err := v.run.grid.Call(ctx, http.MethodGet, statusPath+job.ID, nil, &job); err != nil {
			return err
		}
		if !fsm.Status(job.Status).Ended() {
			return fmt.Errorf("the job is %s", job.Status)
		}

		return nil
	})
	if err == nil && job.Status != string(fsm.Succeeded) {
		err = fmt.Errorf("the job is %s: %s", job.Status, deref(job.Error))
	}

	return job.Stats, err
}

// verifyAll verifies all data of every backup.
func (v *verdict) verifyAll(ctx context.Context) error {
	return process.ForEachParallel(len(v.slots), func(i int) error {
		s := v.slots[i]
		if !s.succeeded() {
			return nil
		}

		if _, err := v.runJob(ctx, "/v1/backups/"+s.ID+"/verify", "/v1/verifications/", map[string]any{}); err != nil {
			v.addProblem(&v.damaged, "verification of backup %s: %w", s.ID, err)
			return nil
		}

		v.mu.Lock()
		defer v.mu.Unlock()

		v.verified++
		return nil
	})
}

// restoreAll restores and compares the newest backup of each task and a random older one.
func (v *verdict) restoreAll(ctx context.Context) error {
	var chosen []*slot
	for _, task := range v.run.tasks {
		all := v.successfulBackups(task)
		if len(all) > 0 {
			chosen = append(chosen, all[len(all)-1])
		}
		if len(all) > 1 {
			chosen = append(chosen, all[v.run.killer.random.IntN(len(all)-1)])
		}
	}

	return process.ForEachParallel(len(chosen), func(i int) error {
		if err := v.restore(ctx, chosen[i], "restored"); err != nil {
			v.addProblem(&v.differentTrees, "restore of backup %s: %w", chosen[i].ID, err)
			return nil
		}

		v.mu.Lock()
		defer v.mu.Unlock()

		v.equalTrees++
		return nil
	})
}

// successfulBackups returns the successful backups of a task, oldest first.
func (v *verdict) successfulBackups(task string) (all []*slot) {
	for _, s := range v.slots {
		if s.Task == task && s.succeeded() {
			all = append(all, s)
		}
	}

	return all
}

// restore restores a backup and compares it with its source at that time.
func (v *verdict) restore(ctx context.Context, s *slot, subdir string) error {
	target := filepath.Join(v.run.dir, subdir, s.ID)
	_, err := v.runJob(ctx, "/v1/backups/"+s.ID+"/restore", "/v1/restores/", map[string]any{
		"path":   "/",
		"node":   s.Node,
		"target": target,
	})
	if err != nil {
		return err
	}

	want, err := os.ReadFile(filepath.Join(v.run.dir, "sums", fmt.Sprintf("%s.%d", s.ID, s.Attempt)))
	if err != nil {
		return err
	}

	got, err := checksums(target)
	if err != nil {
		return err
	}
	if !bytes.Equal(want, []byte(got)) {
		return fmt.Errorf("the source had\n%sbut the restored files are\n%s", want, got)
	}

	return nil
}

// checksums returns the checksums of the files in a directory in the format of sha256sum.
func checksums(dir string) (string, error) {
	var b strings.Builder
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := os.ReadFile(filepath.Join(dir, path))
		fmt.Fprintf(&b, "%x  %s\n", sha256.Sum256(data), path)
		return err
	})

	return b.String(), err
}

// addTo adds the results to the report.
func (v *verdict) addTo(r *report.Report, killTime time.Duration) {
	none := report.Goal{Zero: true}
	k := v.run.killer
	r.Add("scheduled backups during kill -9", "", report.Goal{Min: float64(v.run.slots)}, float64(len(v.slots)))
	r.Add("  time in which they were created", "s", report.Goal{}, killTime.Seconds())

	for _, what := range memberKinds {
		r.Add("  kills of a "+what, "", report.Goal{}, float64(k.kills[what]))
	}

	r.Add("  attempts assigned to nodes", "", report.Goal{}, float64(v.assignments))
	r.Add("  attempts interrupted by a kill", "", report.Goal{}, float64(len(v.attempts)-v.acceptedResults))
	r.Add("slots with two backups or results", "", none, float64(v.duplicates))
	r.Add("overlapping attempts", "", none, float64(v.overlapping))
	r.Add("results lost", "", none, float64(v.lostResults))
	r.Add("acknowledged writes", "", report.Goal{}, float64(len(v.run.acknowledged)))
	r.Add("  lost", "", none, float64(v.lostWrites))
	r.Add("runs stuck", "", none, float64(v.stuck))
	r.Add("backups verified", "", report.Goal{}, float64(v.verified))
	r.Add("  damaged", "", none, float64(v.damaged))
	r.Add("trees restored, equal to their source", "", report.Goal{}, float64(v.equalTrees))
	r.Add("  of them from a copy, with the first storage down", "", report.Goal{}, float64(v.restoresFromCopies))
	r.Add("  different", "", none, float64(v.differentTrees))
	r.Add("complete copies", "", report.Goal{}, float64(v.replicatedRepositories))
}
