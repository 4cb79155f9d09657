package sesam

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/internal/backoff"
)

// Intervals for following a backup.
const (
	followInterval = time.Second
	appearTimeout  = 2 * time.Minute  // a started backup must be among the results by then
	followTimeout  = 10 * time.Minute // without an answer, or without a change in an unknown state
)

// launch starts a task on a server and follows the backup to its end.
func (r *Role) launch(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	r.mu.Lock()
	w := r.watchOf(o.Servers[0])
	r.mu.Unlock()

	started, err := startBackup(ctx, w.Client, o.Launch)
	if err != nil {
		return fsm.Outcome{AllTried: !isUnusable(err)}, err
	}

	result, err := awaitBackup(ctx, w.Client, started, r.cfg.ReadInterval, progress)
	if err != nil {
		return fsm.Outcome{AllTried: !isUnusable(err) && !started.isUnsure}, err
	}

	_ = w.refresh(ctx) // otherwise the next read reports the backup
	return launchOutcome(result), nil
}

// startedBackup has what is needed to find a started backup among the results of its task.
type startedBackup struct {
	task           string
	earlierResults map[string]rest.Object // results before the start, by id
	announcedID    string                 // id in the answer to the start; "" if it had none
	id             string                 // id of the result, once it has appeared
	isUnsure       bool                   // the start got no answer
	isFull         bool                   // a server may raise a level, but never lowers one
}

// startBackup starts a task. If the response is lost, the start isn't repeated, because the server
// may have received it.
func startBackup(ctx context.Context, c *rest.Client, l *fsm.Launch) (*startedBackup, error) {
	before, err := taskResults(ctx, c, l.Task)
	if err != nil {
		return nil, err
	}

	for id, result := range before {
		status, isNew := statusOf(result), l.Since != 0 && timeOf(result, "startTime") >= l.Since
		if isNew && hasLevel(result, l.Level) && (isGood(status) || status == fsm.Running || status == fsm.Queued) {
			return &startedBackup{task: l.Task, id: id}, nil
		}
	}

	pool, err := poolFor(ctx, c, l, before)
	if err != nil {
		return nil, fmt.Errorf("the task was not started, because its media pool is unknown: %w", err)
	}

	request := map[string]any{"taskName": l.Task, "backupLevel": sesamdoc.Levels[l.Level], "mediaPoolName": pool}
	answer, err := c.Post(ctx, rest.PathV2+"backups/start", []any{request})
	if err != nil && !errors.Is(err, rest.ErrUnreachable) {
		return nil, err
	}

	if list, _ := answer.Data.([]any); len(list) == 1 {
		answer = rest.Value{Data: list[0]}
	}

	return &startedBackup{
		task:           l.Task,
		earlierResults: before,
		announcedID:    savesetOf(answer.Object()),
		isUnsure:       err != nil,
		isFull:         l.Level == fsm.Full,
	}, nil
}

func hasLevel(result rest.Object, level fsm.Level) bool {
	return result.Level() == sesamdoc.Levels[level][:1]
}

// find returns the result of the backup, or nil if it isn't among the results. A schedule may
// start the same task at the same time, so the id that the server named has priority. Without
// one, it is the new result that started first.
func (s *startedBackup) find(results map[string]rest.Object) rest.Object {
	if s.id != "" {
		return results[s.id]
	}

	var added []string
	for id := range results {
		if s.earlierResults[id] == nil && (!s.isFull || cmp.Or(results[id].Level(), "F") == "F") {
			added = append(added, id)
		}
	}

	switch {
	case len(added) == 0:
		return nil
	case slices.Contains(added, s.announcedID):
		s.id = s.announcedID
	default:
		s.id = slices.MinFunc(added, func(a, b string) int { // ids begin with the level, not with the time
			byStart := cmp.Compare(timeOf(results[a], "startTime"), timeOf(results[b], "startTime"))
			return cmp.Or(byStart, cmp.Compare(a, b))
		})
	}

	return results[s.id]
}

// taskResults returns the backups of a task by id. The filter is a guess, so the server may ignore it.
func taskResults(ctx context.Context, c *rest.Client, task string) (map[string]rest.Object, error) {
	found := make(map[string]rest.Object)
	err := c.ForEach(ctx, rest.PathV2+"backups/find", map[string]string{"task": task}, func(o rest.Object) {
		id := savesetOf(o)
		if id != "" && o.Name("task") == task && isBackup(o) {
			found[id] = o
		}
	})

	return found, err
}

// awaitBackup waits for the end of a backup and returns its result. Slow servers are asked less
// often.
func awaitBackup(
	ctx context.Context,
	c *rest.Client, backup *startedBackup, pace time.Duration, progress func(fsm.Progress),
) (rest.Object, error) {
	begun, lastAnswer := time.Now(), time.Now()
	changed := begun
	var last fsm.Progress

	for {
		requestedAt, pause := time.Now(), min(pace, followInterval)
		results, err := taskResults(ctx, c, backup.task)

		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err != nil && time.Since(lastAnswer) > followTimeout:
			return nil, fmt.Errorf("lost track of the backup: %w", err)
		case err == nil:
			lastAnswer, pause = time.Now(), max(pause, resultsPause(requestedAt))

			result := backup.find(results)
			if result == nil && time.Since(begun) > appearTimeout {
				return nil, fmt.Errorf("no backup of task %s appeared on the server within %v",
					backup.task, appearTimeout)
			}
			if result == nil {
				break
			}

			now := fsm.Progress{
				Phase: reportedState(result),
				Bytes: result.Number("dataSize"),
				Item:  backup.id,
			}
			if now != last {
				last, changed = now, time.Now()
			}

			progress(now)

			if hasEnded(result, time.Since(changed)) {
				return result, nil
			}
		}

		if backoff.Sleep(ctx, pause) != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// hasEnded reports whether a backup is over. An unknown state may be a phase of a running backup,
// so it counts as the end only with a stop time, or if the result hasn't changed for long.
func hasEnded(result rest.Object, unchanged time.Duration) bool {
	if status := statusOf(result); status != unknownState {
		return status.Ended()
	}
	return timeOf(result, "stopTime") > 0 || unchanged > followTimeout
}

// launchOutcome converts the result of an ended backup. A job can't end as unknown or deleted,
// so it fails in these cases.
func launchOutcome(result rest.Object) fsm.Outcome {
	id, message := savesetOf(result), result.Text("msg")

	status := statusOf(result)
	if status == unknownState || status == fsm.Deleted {
		status = fsm.Failed
		message = unknownStateMessage(result)
	}

	out := fsm.Outcome{
		Status:   status,
		Snapshot: id,
		AllTried: true,
		Stats:    fsm.Stats{Bytes: result.Number("dataSize")},
		Warnings: []string{"saveset " + id + ": " + message},
	}
	if status == fsm.Failed || status == fsm.Cancelled {
		out.Error = out.Warnings[0]
	}

	return out
}
