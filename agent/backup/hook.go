package backup

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/agent"
	"bcm/agent/stall"
	"bcm/fsm"
)

// hooks runs the commands before and after one backup.
type hooks struct {
	order   fsm.Order
	options fsm.TaskOptions
	runner  Runner
	log     []string // the output and results of the commands

	warnings []Warning
}

func hooksOf(o fsm.Order) *hooks {
	h := &hooks{order: o, runner: runnerOf(o)}
	if o.Options != nil {
		h.options = *o.Options
	}
	if h.options.HookLimit == 0 {
		h.options.HookLimit = fsm.DefaultHookLimit
	}

	return h
}

// before runs the command before the backup. If it fails, the backup fails.
func (h *hooks) before(ctx context.Context) error {
	return h.run(ctx, "the command before the backup", h.options.Pre, "running")
}

// after runs the command after the backup, also when the backup failed or was cancelled, and
// adds the log and the warnings of both commands to the outcome. It returns these warnings.
func (h *hooks) after(ctx context.Context, out *fsm.Outcome, failure error) []Warning {
	status := fsm.Succeeded
	switch {
	case ctx.Err() != nil && errors.Is(context.Cause(ctx), agent.ErrCancelled):
		status = fsm.Cancelled
	case ctx.Err() != nil:
		status = fsm.Interrupted
	case failure != nil:
		status = fsm.Failed
	case len(out.Warnings)+len(h.warnings) > 0:
		status = fsm.Warning
	}

	if len(h.options.Post) > 0 {
		if out.Cleanup = h.cleanUp(ctx, status); out.Cleanup.Error != "" {
			h.warnings = append(h.warnings, Warning{Path: "after the backup", Reason: out.Cleanup.Error})
		}
	}

	out.Warnings = append(out.Warnings, warningTexts(h.warnings)...)
	out.Stats.Warnings += int64(len(h.warnings))
	out.Log = append(out.Log, h.log...)

	return h.warnings
}

// cleanUp runs the command after the backup. It gets its full time even if ctx has ended: a service
// doesn't start faster because its backup was cancelled.
func (h *hooks) cleanUp(ctx context.Context, status fsm.Status) *fsm.Cleanup {
	if err := h.run(context.WithoutCancel(ctx), "the command after the backup", h.options.Post, status); err != nil {
		return &fsm.Cleanup{Error: strings.ToValidUTF8(err.Error(), "\uFFFD")}
	}

	return &fsm.Cleanup{}
}

// run runs a command and logs its output. The command and its child processes are killed when
// the limit is reached.
func (h *hooks) run(ctx context.Context, label string, command []string, status fsm.Status) error {
	if len(command) == 0 {
		return nil
	}

	limit := h.options.HookLimit
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("it took longer than %s and was killed", limit))
	defer cancel()

	cmd, err := h.runner.Command(ctx, command)
	if err != nil {
		return fmt.Errorf("%s: %w", label, err)
	}

	cmd.Env = append(cmd.Env,
		"BCM_BACKUP="+h.order.ID,
		"BCM_TASK="+h.order.Task,
		"BCM_CLIENT="+h.order.Client,
		"BCM_ATTEMPT="+strconv.Itoa(int(h.order.Attempt)),
		"BCM_STATUS="+string(status),
	)

	stdout, stderr := h.runner.Tail(), h.runner.Tail()
	cmd.Stdout, cmd.Stderr = stdout, stderr
	begin := time.Now()
	ended := stall.Of(ctx).Await(stall.Cause{Text: label + ", " + cmd.Name + ", is still running", Planned: true})
	err = cmd.Run()
	ended()
	stall.Of(ctx).Moved()
	h.logResult(label, cmd, time.Since(begin).Round(time.Millisecond), err, stdout, stderr)

	for _, w := range cmd.FailedLines {
		w.Path, w.Missing = label+", "+w.Path, status == fsm.Running // it may have had to write a dump
		h.warnings = append(h.warnings, w)
	}

	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	}

	if reason := failureReason(stdout.lines(), stderr.lines()); reason != "" {
		return fmt.Errorf("%s (%s, %s: %w)", fsm.QuoteOutput(reason), label, cmd.Name, err)
	}

	return fmt.Errorf("%s, %s: %w", label, cmd.Name, err)
}

// logResult adds the result and the output of a command to the log.
func (h *hooks) logResult(label string, cmd *Command, took time.Duration, err error, tails ...*Tail) {
	end := "succeeded"
	if err != nil {
		end = err.Error()
	}

	h.log = append(h.log, fmt.Sprintf("%s, %s, %s after %s", label, cmd.Name, end, took))
	h.log = append(h.log, cmd.LogLines(tails...)...)
}
