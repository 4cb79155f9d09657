package agent

import (
	"cmp"
	"context"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Cluster connects an agent to the managers. A manager's own agent reads the state in the same
// process; all others use the network.
type Cluster interface {
	// Orders returns what the node should be doing. It returns at once if their version differs
	// from the parameter after, otherwise when they change or after a few seconds. The calls also
	// serve as the node's heartbeat.
	Orders(ctx context.Context, node string, after uint64) (fsm.Orders, error)
	// Report submits a command of the node. It returns nil once the command is committed. An
	// [*fsm.Error] whose code is [IsFinalCode] is final; after any other error the same command
	// may be sent again.
	Report(ctx context.Context, node string, cmd fsm.Command) error
	// Progress reports how far runs are. Messages may be lost.
	Progress(ctx context.Context, node string, p []fsm.Progress) error
	// AnswerFolder answers one of the requests for folders that came with the orders.
	AnswerFolder(ctx context.Context, node string, a fsm.FolderAnswer) error
}

// Role carries out the orders of one role.
type Role interface {
	// Name returns the role's name, such as [fsm.RoleStorage].
	Name() string
	// Do carries out an order. It returns when the order is done or soon after ctx ends, and
	// leaves nothing running. An error means that the order failed, and its text is shown to
	// users; the statistics of the outcome still count. Without an error and a status in the
	// outcome, the run has succeeded.
	//
	// When ctx ends early, context.Cause(ctx) is [ErrCancelled], [ErrWithdrawn] or
	// [ErrStopping]. The agent handles the difference, so roles need not.
	//
	// progress may be called at any rate and from any goroutine until Do returns. The role sets
	// the amounts done and their totals; the agent sets Run, Node, Attempt, Rate and ETA.
	Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error)
}

// Keeper is a role that also has standing orders, which have no end.
type Keeper interface {
	Role
	// Keep passes the current standing order. It is called after every answer of a manager,
	// from one goroutine, also if nothing has changed: that confirms the order. A keeper that
	// hasn't been called for long must treat the order as unknown. A removed order is passed
	// once, empty. In a new epoch the cluster may have forgotten what the keeper has reported.
	// Keep must return quickly.
	Keep(o fsm.Order, at fsm.Fence)
}

// IsFinalCode reports whether an error with that code is final, so that a retry would get the
// same answer.
func IsFinalCode(code fsm.Code) bool {
	switch code {
	case fsm.Conflict, fsm.NotFound, fsm.Denied, fsm.Invalid, fsm.Precondition, fsm.Mismatch:
		return true
	}
	return false
}

// reportCommands creates the reports for one kind of order: backups and jobs have commands of their
// own.
type reportCommands struct {
	start     func(id string, attempt int32) fsm.Command
	finish    func(id string, attempt int32, o fsm.Outcome) fsm.Command
	interrupt func(id string, attempt int32, why fsm.Failure) fsm.Command
}

func reportCommandsFor(kind fsm.OrderKind) reportCommands {
	if kind == fsm.PartsOrder {
		return readerReports
	}

	if kind == fsm.BackupOrder {
		return reportCommands{
			start: func(id string, n int32) fsm.Command { return &command.StartBackup{ID: id, Attempt: n} },
			finish: func(id string, n int32, o fsm.Outcome) fsm.Command {
				return &command.FinishBackup{
					ID:      id,
					Attempt: n,
					Outcome: o,
				}
			},
			interrupt: func(id string, n int32, why fsm.Failure) fsm.Command {
				return &command.InterruptBackup{
					ID:      id,
					Attempt: n,
					Reason:  why.Text,
					Cause:   why.Cause,
				}
			},
		}
	}

	return reportCommands{
		start: func(id string, n int32) fsm.Command { return &command.StartJob{ID: id, Attempt: n} },
		finish: func(id string, n int32, o fsm.Outcome) fsm.Command {
			return &command.FinishJob{
				ID:      id,
				Attempt: n,
				Outcome: o,
			}
		},
		interrupt: func(id string, n int32, why fsm.Failure) fsm.Command {
			return &command.InterruptJob{
				ID:      id,
				Attempt: n,
				Reason:  why.Text,
				Cause:   why.Cause,
			}
		},
	}
}

// readerReports are the reports of an order for parts. Usually the cluster has ended the order before
// the node does, and ignores the report of its end.
var readerReports = reportCommands{
	start: func(id string, n int32) fsm.Command {
		return &command.StartReader{ReaderOrder: command.ReaderOrder{ID: id, Attempt: n}}
	},
	finish:    func(id string, n int32, o fsm.Outcome) fsm.Command { return endReader(id, n, o.Error) },
	interrupt: func(id string, n int32, why fsm.Failure) fsm.Command { return endReader(id, n, why.Text) },
}

func endReader(id string, attempt int32, reason string) fsm.Command {
	order := command.ReaderOrder{ID: id, Attempt: attempt}
	return &command.EndReader{ReaderOrder: order, Fault: cmp.Or(reason, "the node has stopped reading")}
}
