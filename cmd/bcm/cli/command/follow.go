package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// Run has the common fields of [client.Backup] and [client.Job].
type Run struct {
	ID         string           `json:"id"`
	Status     fsm.Status       `json:"status"`
	Attempt    int              `json:"attempt"`
	Node       string           `json:"node"`
	Error      string           `json:"error"`
	Progress   *client.Progress `json:"progress"`
	WaitsFor   *client.Wait     `json:"waits_for"`
	StartedAt  time.Time        `json:"started_at"`
	FinishedAt time.Time        `json:"finished_at"`
	Stats      client.Stats     `json:"stats"`

	// Only of restores:
	Changes     []client.Change `json:"changes"`
	Lacks       string          `json:"backup_lacks"`
	Note        string          `json:"note"`
	Target      string          `json:"target"`
	Overwrite   fsm.Overwrite   `json:"overwrite"`
	DryRun      bool            `json:"dry_run"`
	Undoes      string          `json:"undoes"`
	UndoUntil   *time.Time      `json:"undo_until"`
	NeedsNoUndo string          `json:"needs_no_undo"`

	Division *client.DivisionSummary `json:"division"` // nil unless the run is divided
	Report   client.DrillReport      `json:"report"`   // only of drills

	Flags         []string `json:"flags"`          // only of backups
	ConditionText string   `json:"condition_text"` // only of backups
}

// Watched describes a backup or job to wait for.
type Watched struct {
	Noun           string // "backup", "restore"
	ID             string
	Get            Request
	SuccessText    func(r Run) string // returns the message for success
	FailOnWarnings bool               // treat warnings as a failure
	OnEnd          func(r Run)        // gets the result; may be nil
}

// Follow waits until a backup or job finishes, and shows its progress: as a bar on a
// terminal, otherwise as lines. It then prints the result as o selects. If the run failed, the
// error has exit code 3.
func Follow(a *App, cmd *cobra.Command, g *Grid, f Watched, o *Output) error {
	shown := newDisplay(a, cmd, f.Noun+" "+f.ID, o.Quiet)
	defer shown.end()

	var last Run
	var data []byte
	var index string // of the state in the last answer

	// The manager answers as soon as its state changes. In a busy grid it always does, so there is a pause.
	err := a.pollEvery(cmd.Context(), a.PollInterval/10, cmd.ErrOrStderr(), func() (bool, error) {
		res, err := f.Get(cmd.Context(), g.API, f.ID, awaitChange(index, a.PollInterval))
		if last, data, err = Decode[Run](res, err); err != nil {
			return false, err
		}

		index = res.Header.Get(indexHeader)
		shown.update(last)
		return last.Status.Ended(), nil
	})

	shown.end()
	if errors.Is(err, context.Canceled) {
		fmt.Fprintf(cmd.ErrOrStderr(), "the %s continues in the background: %s\n", f.Noun, f.ID)
	}
	if err != nil {
		return err
	}

	if f.OnEnd != nil {
		f.OnEnd(last)
	}
	if o.JSON {
		if err := format.JSON(cmd.OutOrStdout(), json.RawMessage(data)); err != nil {
			return err
		}
	}

	return cmp.Or(f.printResult(cmd.OutOrStdout(), last, o.JSON || o.Quiet), last.checkFlags())
}

// checkFlags returns an error with exit code 3 if a backup may lack what it should have stored.
func (r Run) checkFlags() error {
	if !(fsm.Condition{Flags: r.Flags}).AwaitsAcceptance() {
		return nil
	}

	return usage.Unmetf("backup %s %s; see bcm backup show %s", r.ID, format.Line(r.ConditionText), r.ID)
}

const indexHeader = "Bcm-Index"

// awaitChange makes a request wait until the state is newer than an index, unless that is empty.
func awaitChange(index string, atMost time.Duration) Editor {
	return func(_ context.Context, req *http.Request) error {
		if index != "" {
			query := req.URL.Query()
			query.Set("index", index)
			query.Set("wait", atMost.String())
			req.URL.RawQuery = query.Encode()
		}

		return nil
	}
}

// printResult prints the result of a run, or returns an error if it failed.
func (f Watched) printResult(out io.Writer, r Run, silent bool) error {
	switch r.Status {
	case fsm.Succeeded:
		if !silent {
			fmt.Fprintln(out, format.Clean(f.SuccessText(r)))
		}
		return nil
	case fsm.Warning:
		if !silent {
			fmt.Fprintf(out, "%s\nwith %s: %s%s\n",
				format.Clean(f.SuccessText(r)), format.Plural(max(r.Stats.Warnings, 1), "warning"),
				format.Line(r.Error), f.logHint(r))
		}

		if f.FailOnWarnings {
			return usage.Unmetf("%s %s is not complete: %s", f.Noun, f.ID, format.Line(r.Error))
		}

		return nil
	}

	why := ""
	if r.Error != "" {
		why = ": " + format.Line(r.Error)
	}

	return usage.Unmetf("%s %s: %s%s%s", f.Noun, f.ID, r.Status, why, f.logHint(r))
}

// logHint returns a hint at the command that shows all warnings, if there are several.
func (f Watched) logHint(r Run) string {
	switch {
	case r.Stats.Warnings < 2:
		return ""
	case f.Noun == "backup":
		return "; see all with: bcm backup log " + f.ID
	}

	return "; see all with: bcm job log " + f.ID
}

// Summary returns the figures of a finished run.
func (r Run) Summary() string {
	text := RunSummary(r.Stats, r.StartedAt, r.FinishedAt)
	if d := r.Division; d != nil {
		text += fmt.Sprintf(" (%s, %s)", format.Plural(d.Parts, "part"), format.Plural(d.Readers, "reader"))
	}

	return text
}

// RunSummary formats the figures of a backup or job, and how long it took.
func RunSummary(s client.Stats, from, to time.Time) string {
	text := fmt.Sprintf("%s, %s", format.Plural(s.Files, "file"), format.Size(s.Bytes))
	if s.NewBytes > 0 {
		text += fmt.Sprintf(" (%s new)", format.Size(s.NewBytes))
	}
	if !from.IsZero() && !to.IsZero() {
		text += " in " + format.Elapsed(to.Sub(from))
	}

	return text
}

// FollowedJob describes a job to start.
type FollowedJob struct {
	Noun       string // its name in messages
	Ref        string // the object that it works on
	Start, Get Request
	OnEnd      func(r Run) // see [Watched]
}

// StartRun starts a job and, if wait is set, waits until it finishes. done returns the message
// for success.
func StartRun(a *App, cmd *cobra.Command, j FollowedJob, wait bool, o *Output, done func(Run) string) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	started, data, err := Decode[Run](j.Start(cmd.Context(), g.API, j.Ref))
	if err != nil {
		return err
	}
	if !wait {
		return o.Write(cmd, data, "%s %s is %s", j.Noun, started.ID, started.Status)
	}
	if o.Quiet {
		fmt.Fprintln(cmd.OutOrStdout(), format.Line(started.ID))
	}

	return Follow(a, cmd, g, Watched{
		Noun:        j.Noun,
		ID:          started.ID,
		Get:         j.Get,
		SuccessText: done,
		OnEnd:       j.OnEnd,
	}, o)
}

// WaitFlag adds --wait, which is on by default.
func WaitFlag(cmd *cobra.Command, wait *bool) {
	cmd.Flags().BoolVarP(wait, "wait", "w", true,
		"wait until it finishes and show the progress; exits with 3 on failure")
}
