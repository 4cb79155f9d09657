package kopia

import (
	"context"
	"fmt"
	"io"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/restore"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/kopia/verify"
	"bcm/agent/backup/workload"
	"bcm/agent/backup/workload/disk"
	"bcm/fsm"
)

// restoreAnyKind restores onto a disk, in the way of the snapshot's kind, or as plain files.
func restoreAnyKind(ctx context.Context, rep repo.DirectRepository, req restore.Request) (backup.RestoreStats, error) {
	m, err := manifests.LoadComplete(ctx, rep, req.Snapshot)
	if err != nil {
		return backup.RestoreStats{}, err
	}

	s, t := &storedSnapshot{rep: rep, manifest: m, req: req}, req.Target
	selection := fsm.Restore{Path: req.Path, Only: t.Only}

	switch own := workloads[s.Cursor().Kind].Restore; {
	case t.EncryptedIn != nil:
		s.stats, err = restoreOriginals(ctx, rep, m, req)
	case t.Disk != "":
		s.stats.Bytes, err = disk.Restore(ctx, s, req.Path, t)
		s.stats.Files = min(s.stats.Bytes, 1)
	case own != nil && selection.IsWhole():
		err = own(ctx, s, t)
	case t.Until != 0 || t.Tablespaces != "":
		err = fmt.Errorf("%w: --until and --tablespaces need a backup that was made with --postgres", backup.ErrRefused)
	default:
		s.stats, err = restore.Run(ctx, rep, req)
	}

	if err == nil && s.stats.Skipped > 0 && s.Cursor().Kind != "" { // all machines have the same names of images
		err = fmt.Errorf("%w: %s has other files with these names; choose an empty folder, or add --overwrite always",
			backup.ErrRefused, t.Dir)
	}

	return s.stats, err
}

// storedSnapshot implements [workload.Stored].
type storedSnapshot struct {
	rep      repo.DirectRepository
	manifest *snapshot.Manifest
	req      restore.Request
	stats    backup.RestoreStats // of all calls of Restore
}

func (s *storedSnapshot) Cursor() workload.Cursor { return manifests.Cursor(s.manifest) }

func (s *storedSnapshot) Files(ctx context.Context, at string) (files []backup.Entry, _ error) {
	found, _, err := manifests.Locate(ctx, s.rep, s.manifest, at)
	if err != nil {
		return nil, err
	}
	if found.Mode().IsRegular() {
		return []backup.Entry{{Size: found.FileSize}}, nil
	}

	for e, err := range tree.Entries(ctx, s.rep, found) {
		if err != nil {
			return nil, err
		}
		if e.Mode().IsRegular() {
			files = append(files, toEntry(e))
		}
	}

	return files, nil
}

func (s *storedSnapshot) Check(ctx context.Context, at string) error {
	file, _, err := manifests.Locate(ctx, s.rep, s.manifest, at)
	if err != nil {
		return err
	}

	s.req.Meter.SetPhase(verify.Phase)
	s.req.Meter.SetTotal(1, file.FileSize)
	_, err = verify.Restorable(ctx, s.rep, verify.Request{
		Options: backup.VerifyOptions{Percent: 100},
		Workers: s.req.Writers,
		Batch:   s.req.HugeFolder,
		Meter:   s.req.Meter,
	}, map[string]*tree.Selection{at: {Entry: file}})

	return err
}

func (s *storedSnapshot) Copy(ctx context.Context, at string, to io.Writer) error {
	file, _, err := manifests.Locate(ctx, s.rep, s.manifest, at)
	if err != nil {
		return err
	}

	reader := tree.NewFileReader(ctx, s.rep)
	defer reader.Close()
	content := reader.Open(ctx, file.ObjectID)
	defer content.Close()

	s.req.Meter.SetPhase(restore.Phase)
	s.req.Meter.ResetDone()
	_, err = io.CopyBuffer(s.req.Meter.Counting(to), content, make([]byte, tree.LargeFileSize))

	return err
}

func (s *storedSnapshot) Restore(ctx context.Context, at string, t backup.Target) error {
	req := s.req
	req.Path, req.Target = at, t
	req.Target.StoreReplaced = nil // a database only replaces what an earlier attempt has written
	req.Target.Division = nil      // its readers would restore the order's path
	req.Meter.SetTotal(0, 0)

	part, err := restore.Run(ctx, s.rep, req)
	s.stats.Files += part.Files
	s.stats.Bytes += part.Bytes
	s.stats.ProblemCount += part.ProblemCount
	s.stats.Problems = append(s.stats.Problems, part.Problems...)

	return err
}
