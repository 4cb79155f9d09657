package source

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/test/testenv/slowfs"
)

func TestLatencyIsThatOfTheSlowestFileSystem(t *testing.T) {
	const delay = 20 * time.Millisecond

	disk := t.TempDir()
	share := slowfs.StartForTest(t, 0).MountForTest(t, t.TempDir(), slowfs.Options{Delay: delay})

	src, err := openPaths(fsm.Source{Paths: []string{disk, share.Dir}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()

	src.LimitReads(0, 0, nil)
	if got := src.Inspector().Latency(); got < delay {
		t.Errorf("got %v, want at least %v", got, delay)
	}
}
