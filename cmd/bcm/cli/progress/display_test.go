package progress

import (
	"bytes"
	"strings"
	"testing"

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
