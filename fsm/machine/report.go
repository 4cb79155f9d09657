package machine

import (
	"context"

	"bcm/fsm"
	"bcm/fsm/command"
)

// NewReport is [NewEntry] for nodes, whose program may be newer than those of the managers.
// It leaves out the fields that the managers' active version does not have. It calls active
// only when the command has newer fields. The error is [fsm.Unavailable] while the whole
// command is too new.
func NewReport(ctx context.Context, by string, cmd fsm.Command, active func() (int, error)) (fsm.Entry, error) {
	e, err := NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Entry{}, err
	}

	since := kindsByName[e.Kind].Since
	needed := max(since, versionedFields.Newest(cmd))
	if needed <= fsm.FirstVersion {
		return e, nil
	}

	version, err := active()
	if err != nil || needed <= version {
		return e, err
	}
	if since > version {
		return fsm.Entry{}, fsm.Errorf(fsm.Unavailable, "the managers don't understand %s yet: upgrade them", e.Kind)
	}

	reduced, err := DecodeReport(e) // a copy, because the node keeps the complete report
	if err != nil {
		return fsm.Entry{}, err
	}

	versionedFields.ClearNewer(reduced, version)
	return NewEntry(ctx, by, reduced)
}

// IsReported reports whether the state already has what a node reports about a run. A node
// repeats a report when it did not get the answer. The repetition must not become an entry,
// which would also add an audit row.
func IsReported(v *fsm.View, node string, cmd fsm.Command) bool {
	has := func(r *fsm.Run, attempt int32, status fsm.Status) bool {
		return r != nil && r.Node == node && r.Attempt == attempt && r.EndedAs(status)
	}
	ends := func(o *fsm.Outcome) bool { return o.Status.Ended() && o.Status != fsm.Deleted }
	switch c := cmd.(type) {
	case *command.StartBackup:
		return has(v.BackupRun(c.ID), c.Attempt, fsm.Running)
	case *command.FinishBackup:
		return ends(&c.Outcome) && has(v.BackupRun(c.ID), c.Attempt, c.Outcome.Status)
	case *command.ReportCleanup:
		return c.IsRoutine(v)
	case *command.ReportRewind:
		return !v.WentBack(c.Seen)
	case *command.EndReader:
		return c.IsOver(v)
	case *command.StartJob:
		return has(v.JobRun(c.ID), c.Attempt, fsm.Running)
	case *command.FinishJob:
		return ends(&c.Outcome) && has(v.JobRun(c.ID), c.Attempt, c.Outcome.Status)
	}

	return false
}
