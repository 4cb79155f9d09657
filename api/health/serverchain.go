package health

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// chainFault says why the recent backups of a server's task don't suffice.
type chainFault struct {
	status ProtectionStatus
	code   Evidence
	since  table.Time // 0 if it is unknown
	reason string
}

// judgeChain returns the worst fault in the chain of a task that has succeeded, or nil.
func (e *serverEvaluator) judgeChain(t *JudgedTask) *chainFault {
	chain := t.Remote.Runs.Chain
	fault := func(status ProtectionStatus, code Evidence, since table.Time, format string, args ...any) *chainFault {
		return &chainFault{status, code, since, fmt.Sprintf(format, args...)}
	}

	switch {
	case chain == nil:
		return fault(AtRisk, HasResults, 0, "The levels of the backups of %s have not been read yet.", t.Name)
	case chain.UnknownLevel:
		return fault(AtRisk, HasResults, 0,
			"The level of the newest backup of %s can't be read, so it may lack its full backup.", t.Name)
	case chain.StartAt == 0:
		return fault(Unprotected, HasBackup, 0,
			"The backups of %s can't be restored: the server lists no full backup that they build on.", t.Name)
	case chain.MissingAt != 0 && chain.StartAt != t.goodAt:
		return fault(Unprotected, HasBackup, 0,
			"The newest backup of %s can't be restored: it builds on that of %s, which the server has deleted.",
			t.Name, formatTime(chain.MissingAt))
	case chain.ExpiresAt != 0 && chain.ExpiresAt <= e.now:
		return fault(Unprotected, HasBackup, chain.ExpiresAt,
			"The newest backup of %s can't be restored: its chain from the full backup of %s expired at %s.",
			t.Name, formatTime(chain.StartAt), formatTime(chain.ExpiresAt))
	}

	for _, level := range fsm.OwnDeadlineLevels {
		deadline := e.deadlineOfLevel(t.Remote, level)
		if deadline != 0 && deadline <= e.now {
			return fault(Overdue, Recent, deadline, "%s A newer one was due by %s.",
				describeNewest(t, level), formatTime(deadline))
		}
	}

	standsAlone := chain.StartAt == t.goodAt
	if !standsAlone && chain.ExpiresAt == 0 && e.deadlineOfLevel(t.Remote, fsm.Full) == 0 {
		return fault(AtRisk, HasResults, 0, "The backups of %s build on the full backup of %s. "+
			"Neither its retention nor the time of the next one is known.", t.Name, formatTime(chain.StartAt))
	}

	return nil
}

func describeNewest(t *JudgedTask, level fsm.Level) string {
	at := t.Remote.Runs.Chain.CoveredAt(level)
	if at == 0 {
		return fmt.Sprintf("%s has no %s backup.", t.Name, level)
	}

	return fmt.Sprintf("The newest %s backup of %s is from %s.", level, t.Name, formatTime(at))
}

// deadlineOfLevel returns when a task needs its next backup of a level, or 0 if no known schedule starts one.
func (e *serverEvaluator) deadlineOfLevel(task *fsm.RemoteObject, level fsm.Level) (deadline table.Time) {
	from := cmp.Or(task.Runs.Chain.CoveredAt(level), KnownSince(task))
	for _, event := range task.Events {
		limit := e.schedules[event.Schedule]
		if event.Level == level && limit != nil && limit.schedule.Enabled {
			deadline = table.Earliest(deadline, limit.deadlineAfter(from.Time()))
		}
	}

	if deadline == 0 {
		return 0
	}

	return max(deadline, from.Add(e.server.MaxAges[task.Name]))
}

// failureOfLevel returns the failure that only incremental backups have followed, or nil.
func failureOfLevel(runs *fsm.RunSummary) (*fsm.RunFailure, fsm.Level) {
	for _, level := range fsm.OwnDeadlineLevels {
		if failure, isOpen := runs.Chain.OpenFailure(level); isOpen {
			return &failure, level
		}
	}

	return nil, ""
}

// failedCopies returns the pools to which the last copy of a task's backup has failed.
func failedCopies(task *fsm.RemoteObject) []fsm.PoolCopies {
	copies := fsm.ValueOf(fsm.ValueOf(task.Runs).Chain).Copies
	return slices.DeleteFunc(slices.Clone(copies), func(c fsm.PoolCopies) bool { return c.Failure.Status == "" })
}
