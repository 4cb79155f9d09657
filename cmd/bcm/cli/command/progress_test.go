package command

import (
	"bytes"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"bcm/api/client"
	"bcm/fsm"
)

// The bar shows the progress, and clears its line at the end.
func TestProgressBar(t *testing.T) {
	var out bytes.Buffer
	b := &bar{out: &out}
	p := &client.Progress{
		Phase:      "upload",
		Files:      1,
		Bytes:      512,
		TotalFiles: 3,
		TotalBytes: 1024,
		Rate:       128,
		Eta:        "4s",
	}

	b.update(Run{Status: fsm.Queued})
	b.update(Run{Status: fsm.Running, Node: "n", Progress: p})
	b.end()
	text := out.String()
	if !strings.Contains(text, "queued") ||
		!strings.Contains(text, "upload  50%, 1 of 3 files, 512 B of 1.00 KiB, 128 B/s, 4s left") {
		t.Errorf("drew %q", text)
	}
	if last := text[strings.LastIndex(strings.TrimRight(text, "\r"), "\r")+1:]; strings.TrimSpace(last) != "" {
		t.Errorf("left %q", last)
	}
}

// The bar of a divided run counts its parts, and never reaches the edge of the terminal.
func TestProgressBarOfDividedRun(t *testing.T) {
	var out bytes.Buffer
	b := &bar{out: &out, columns: 80}

	b.update(Run{
		Status:   fsm.Running,
		Division: &client.DivisionSummary{Parts: 120, PartsDone: 83, Readers: 6},
		Progress: &client.Progress{
			Phase:      partsPhase,
			Bytes:      41 << 40,
			TotalBytes: 60 << 40,
			Eta:        "12h0m0s",
		},
	})

	if want := "83 of 120 parts, 6 readers  68%"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want it to contain %q", out.String(), want)
	}

	for line := range strings.SplitSeq(out.String(), "\r") {
		if got := utf8.RuneCountInString(line); got >= b.columns {
			t.Errorf("got %d columns in %q, want fewer than %d", got, line, b.columns)
		}
	}
}

func TestLongQueuePrintsOneLine(t *testing.T) {
	var out bytes.Buffer
	lines := progressLines{out: &out, label: "job", now: time.Now}
	for range 3 {
		lines.update(Run{Status: fsm.Queued, WaitsFor: &client.Wait{Text: "all are busy"}})
		lines.update(Run{Status: fsm.Queued})
	}
	lines.update(Run{Status: fsm.Running})

	if want := "job: queued: all are busy\njob: running\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
