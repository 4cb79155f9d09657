package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"bcm/agent/backup/sandbox"
	"bcm/agent/stall"
	"bcm/fsm"
)

var errCheckFailed = errors.New("the check failed")

// runCheck restores the whole backup, and runs the script of its task there. It returns an error unless the check
// has passed, and no report if the backup could not be read or the drill was stopped.
func (r *Role) runCheck(ctx context.Context, d *drill, c *fsm.DrillCheck, ev Events) (*fsm.CheckReport, error) {
	report := &fsm.CheckReport{ScriptHash: fmt.Sprintf("%x", sha256.Sum256([]byte(c.Script))), ExitCode: -1}
	err := fmt.Errorf("%w: checks are not allowed; set backup.drill_checks in the node's configuration, "+
		"or choose another node with --drill-node", sandbox.ErrUnable)
	if r.runsChecks {
		err = d.restoreAndCheck(ctx, c, report, ev)
	}

	switch {
	case err == nil:
		report.Result = fsm.CheckPassed
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", ErrCanceled, context.Cause(ctx))
	case errors.Is(err, errCheckFailed):
		report.Result = fsm.CheckFailed
	case errors.Is(err, sandbox.ErrUnable):
		report.Result, err = fsm.CheckNotRun, fsm.WithCause(fsm.CauseCheckNotRun, fmt.Errorf("on %s, %w", r.node, err))
	default:
		return nil, err
	}

	return report, err
}

func (d *drill) restoreAndCheck(ctx context.Context, c *fsm.DrillCheck, report *fsm.CheckReport, ev Events) error {
	box, err := sandbox.New(ctx, d.dir)
	if err != nil {
		return err
	}

	ctx, stopWatch := box.WatchSpace(ctx)
	defer stopWatch()

	begun := time.Now()
	target := Target{
		Dir:                 box.DataDir(),
		Overwrite:           fsm.Never,
		Scratch:             true,
		WithholdCredentials: true, // the check could print them
	}
	stats, err := d.engine.Restore(ctx, d.repo, d.snapshot, "/", target, ev)
	if isDiskFault(err) {
		err = fmt.Errorf("%w: %w", sandbox.ErrUnable, explainScratch(filepath.Dir(d.dir), err))
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}

	report.RestoreTook = time.Since(begun)
	defer stall.Of(ctx).Await(stall.Cause{Text: "the check is still running", Planned: true})()
	defer stall.Of(ctx).Moved()
	if ev != nil {
		ev(Event{Phase: "check", Files: stats.Files, Bytes: stats.Bytes})
	}

	return runScript(ctx, box, c, report)
}

func runScript(ctx context.Context, box *sandbox.Sandbox, c *fsm.DrillCheck, report *fsm.CheckReport) (err error) {
	if err := box.HandOver(); err != nil {
		return err
	}

	tooLong := fmt.Errorf("%w: it took longer than %s and was killed", errCheckFailed, c.Timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, c.Timeout, tooLong)
	defer cancel()

	var output Tail
	report.ExitCode, err = box.Run(ctx, c.Script, &output)
	report.Output = strings.ToValidUTF8(output.String(), "\uFFFD")
	if err != nil || report.ExitCode == 0 {
		return err
	}

	// Shells use the last two for programs that they can't start.
	err = errCheckFailed
	if report.ExitCode >= 125 && report.ExitCode <= exitNotFound {
		err = sandbox.ErrUnable
	}

	reason := "one of its commands failed"
	switch line := failureReason(nil, output.lines()); {
	case report.ExitCode == 128+int(syscall.SIGPIPE):
		reason = "a command such as head or grep -q has closed a pipe early; let it read a file instead"
	case line != "":
		reason = fsm.QuoteOutput(strings.ToValidUTF8(line, "\uFFFD"))
	}

	return fmt.Errorf("%w: %s (exit code %d)", err, reason, report.ExitCode)
}
