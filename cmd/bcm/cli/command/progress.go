package command

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// display shows the progress of a backup or job.
type display interface {
	update(r Run)
	end()
}

// newDisplay returns a progress bar for a terminal, lines for a log, and nothing if quiet.
func newDisplay(a *App, cmd *cobra.Command, what string, quiet bool) display {
	errs := cmd.ErrOrStderr()
	if quiet {
		return noProgress{}
	}
	if a.IsTerminal(errs) && a.Env("TERM") != "dumb" {
		return &bar{out: errs, columns: terminalColumns(errs)}
	}

	return &progressLines{
		out:   errs,
		label: what,
		now:   a.Now,
	}
}

// noProgress shows no progress.
type noProgress struct{}

func (noProgress) update(Run) {}
func (noProgress) end()       {}

// progressLines prints a line whenever the state changes, and the progress at intervals.
type progressLines struct {
	out       io.Writer
	label     string
	now       func() time.Time
	lastState string
	printedAt time.Time
}

// lineInterval is the interval between progress lines.
const lineInterval = 10 * time.Second

func (l *progressLines) update(r Run) {
	state := stateText(r)
	p := r.Progress
	hasProgress := p != nil && r.Status == fsm.Running
	if hasProgress {
		state += ", " + format.Line(p.Phase)
	}

	progressDue := hasProgress && l.now().Sub(l.printedAt) >= lineInterval
	stillWaits := strings.HasPrefix(l.lastState, state+": ") // the reason is missing whenever another run ends
	if (state == l.lastState || stillWaits) && !progressDue {
		return
	}

	l.lastState, l.printedAt = state, l.now()
	if hasProgress {
		state = stateText(r) + ", " + phaseText(r) + ": " + ProgressText(p)
	}

	fmt.Fprintf(l.out, "%s: %s\n", l.label, state)
}

func (l *progressLines) end() {}

// stateText describes the state of a run, with its node and attempt.
func stateText(r Run) string {
	text := string(r.Status)
	if r.Node != "" && !r.Status.Ended() {
		text += " on " + format.Line(r.Node)
	}
	if r.Attempt > 1 {
		text += fmt.Sprintf(" (attempt %d)", r.Attempt)
	}

	switch {
	case r.WaitsFor != nil:
		text += ": " + format.Line(r.WaitsFor.Text)
	case r.Status == fsm.Interrupted && r.Error != "":
		text += ": " + format.Line(r.Error)
	}

	return text
}

// partsPhase is the phase in which a divided run waits for its readers.
const partsPhase = "parts"

// phaseText names the phase of a run with progress, or counts the parts that it waits for.
func phaseText(r Run) string {
	if r.Division != nil && r.Progress.Phase == partsPhase {
		return PartsText(r.Division)
	}

	return format.Line(r.Progress.Phase)
}

// PartsText summarises a divided run, such as "83 of 120 parts, 6 readers".
func PartsText(d *client.DivisionSummary) string {
	return fmt.Sprintf("%d of %s, %s", d.PartsDone, format.Plural(d.Parts, "part"), format.Plural(d.Readers, "reader"))
}

// Percent returns the percentage done; the total must be known.
func Percent(p *client.Progress) int64 {
	return min(100, int64(float64(p.Bytes)*100/float64(p.TotalBytes)))
}

// ProgressText describes the progress in full.
func ProgressText(p *client.Progress) string {
	var parts []string
	if p.TotalBytes > 0 {
		parts = append(parts, fmt.Sprintf("%d%%", Percent(p)))
	}

	parts = append(parts,
		doneOfTotal(format.Count(p.Files), format.Count(p.TotalFiles), p.TotalFiles)+" files",
		doneOfTotal(format.Size(p.Bytes), format.Size(p.TotalBytes), p.TotalBytes))
	if p.Rate > 0 {
		parts = append(parts, format.Size(p.Rate)+"/s")
	}
	if p.Eta != "" {
		parts = append(parts, format.Line(p.Eta)+" left")
	}

	return strings.Join(parts, ", ")
}

func doneOfTotal(done, total string, known int64) string {
	if known == 0 {
		return done
	}
	return done + " of " + total
}

// bar is a progress bar on a terminal, with the figures beside it.
type bar struct {
	out     io.Writer
	columns int // of the terminal; 0 if unknown
	bar     *progressbar.ProgressBar
	total   int64
}

func (b *bar) update(r Run) {
	var done, total int64
	text := stateText(r)
	p := r.Progress
	if p != nil && r.Status == fsm.Running {
		done, total = p.Bytes, p.TotalBytes
		text = phaseText(r) + "  " + ProgressText(p)
	}

	showsTotal := b.bar != nil && b.total > 0
	if total <= 0 && showsTotal && !r.Status.Ended() {
		b.describe(text) // this manager doesn't know the progress yet
		return
	}

	if total <= 0 {
		done, total = 0, -1 // a spinner, because the total is unknown
	}

	if b.bar == nil || (b.total < 0) != (total < 0) {
		b.end()
		b.bar = progressbar.NewOptions64(total,
			progressbar.OptionSetWriter(b.out),
			progressbar.OptionSetWidth(barWidth),
			progressbar.OptionSetElapsedTime(false),
			progressbar.OptionSetPredictTime(false),
			progressbar.OptionSpinnerType(14),
			progressbar.OptionSetSpinnerChangeInterval(0), // otherwise a goroutine keeps drawing, even after the end
			progressbar.OptionClearOnFinish(),
			progressbar.OptionShowDescriptionAtLineEnd(),
			progressbar.OptionSetRenderBlankState(true),
		)
	}

	if b.total = total; total > 0 {
		b.bar.ChangeMax64(total + 1) // a full bar would look finished before the run has ended
	}

	b.describe(text)

	// Go on waiting even if the terminal can't be written to.
	_ = b.bar.Set64(min(done, total))
}

// Widths in columns of the bar itself, and of the percentage and the spaces around it.
const (
	barWidth   = 24
	barMargins = 12
)

// describe sets the text beside the bar. It cuts the text at the edge of the terminal, because a
// line that wraps can't be redrawn.
func (b *bar) describe(description string) {
	if room := b.columns - barWidth - barMargins; room > 0 {
		description = text.Snip(description, room, "…")
	}

	b.bar.Describe(description)
}

// terminalColumns returns the width of a terminal, or 0 if it is unknown.
func terminalColumns(out io.Writer) int {
	file, ok := out.(*os.File)
	if !ok {
		return 0
	}

	columns, _, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return 0
	}

	return columns
}

// end removes the bar; the result is printed afterwards.
func (b *bar) end() {
	if b.bar != nil {
		_ = b.bar.Clear()
		_ = b.bar.Exit()
		b.bar = nil
	}
}

// PrintPreview runs a dry run before a confirmation prompt, and returns its result. Like the prompt, the
// description goes to standard error, because standard output is for the job that follows.
func PrintPreview(a *App, cmd *cobra.Command, j FollowedJob, describe func(Run) string) (Run, error) {
	defer cmd.SetOut(cmd.OutOrStdout())

	cmd.SetOut(cmd.ErrOrStderr())

	var result Run
	err := StartRun(a, cmd, j, true, &Output{}, func(r Run) string {
		result = r
		return describe(r)
	})

	return result, err
}
