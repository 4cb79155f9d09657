package postgres

import (
	"context"
	"errors"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/workload"
)

// overlapping starts a second restore when the first is about to write.
type overlapping struct {
	workload.Stored
	dir string
}

func (overlapping) Cursor() (c workload.Cursor) {
	c.State = []byte("{}")
	return c
}

func (o overlapping) Restore(ctx context.Context, _ string, t backup.Target) error {
	if o.dir == "" {
		return errors.New("both restores write")
	}

	t.Dir = o.dir + "/"
	return Restore(ctx, overlapping{}, t)
}

func TestOnlyOneRestoreFillsAFolder(t *testing.T) {
	dir := t.TempDir()
	err := Restore(t.Context(), overlapping{dir: dir}, backup.Target{Dir: dir})
	if !errors.Is(err, backup.ErrRefused) || !strings.Contains(err.Error(), "another restore") {
		t.Errorf("got %v, want a refusal of the second restore", err)
	}
}
