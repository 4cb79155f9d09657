package backup_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/backup"
	"bcm/fsm"
)

// imageEngine claims that the files of a real snapshot have a terabyte each.
type imageEngine struct {
	backup.Engine
	damagedFrom int64
	read        int64
}

const imageSize = 1 << 40

func (e *imageEngine) List(
	ctx context.Context, r backup.Repo, id backup.SnapshotID, path string, p backup.Page,
) (backup.Listing, error) {
	l, err := e.Engine.List(ctx, r, id, path, p)
	for i := range l.Entries {
		l.Entries[i].Size = imageSize
	}
	return l, err
}

func (e *imageEngine) Open(context.Context, backup.Repo, backup.SnapshotID, string) (io.ReadSeekCloser, error) {
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(e, 0, imageSize), io.NopCloser(nil)}, nil
}

func (e *imageEngine) ReadAt(p []byte, at int64) (int, error) {
	if at+int64(len(p)) > e.damagedFrom {
		return 0, backup.ErrCorrupt
	}

	e.read += int64(len(p))
	return len(p), nil
}

func TestDrillReadsRangesOfLargeFiles(t *testing.T) {
	for _, files := range []int{1, 5} {
		d := newDrillEnv(t, files)
		engine := &imageEngine{Engine: d.real, damagedFrom: imageSize}
		role := backup.New(backup.Config{
			Engine:   engine,
			Identity: d.Holder("n1"),
			Scratch:  d.scratch,
			Log:      hclog.NewNullLogger(),
		})

		out, err := role.Do(t.Context(), d.order, func(fsm.Progress) {})
		if err != nil || !out.Report.Proves() || out.Report.Files != int64(files) || out.Report.Bytes != engine.read {
			t.Fatalf("%d files: got %+v and %v after reading %d bytes", files, out.Report, err, engine.read)
		}
		if engine.read < 900<<20 || engine.read > 1<<30 {
			t.Errorf("%d files: read %d bytes, want nearly 1 GiB", files, engine.read)
		}

		engine.damagedFrom = imageSize - 1
		out, err = role.Do(t.Context(), d.order, func(fsm.Progress) {})
		if !errors.Is(err, backup.ErrCorrupt) || out.Report.Proves() || !strings.Contains(err.Error(), "/f") {
			t.Errorf("%d files with a damaged end: got %+v and %v", files, out.Report, err)
		}
	}
}
