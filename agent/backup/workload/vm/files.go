package vm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bcm/agent/backup/workload"
	"bcm/agent/backup/workload/nbd"
	"bcm/fsm"
	"bcm/internal/bytesize"
	"bcm/internal/dial"
)

// storeFirmware stores the variables of UEFI and the state of the TPM. Windows may not boot without them.
func (b *backupRun) storeFirmware(ctx context.Context, desc *description) (err error) {
	if nvram := cmp.Or(strings.TrimSpace(desc.NVRAM.Path), fsm.ValueOf(desc.NVRAM.Source).File); nvram != "" {
		err = b.storeHostFiles(ctx, nvram, "nvram.fd")
	}
	if err == nil && desc.TPM.Type == "emulator" {
		err = b.storeHostFiles(ctx, b.tpmFolder(), "tpm")
	}

	return err
}

// storeHostFiles stores a small file, or a folder of them.
func (b *backupRun) storeHostFiles(ctx context.Context, top, storedAs string) error {
	return filepath.WalkDir(top, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.Type().IsRegular() && (name != top || e.IsDir()) {
			return nil
		}

		content, readErr := os.ReadFile(name)
		if err := cmp.Or(err, readErr); err != nil {
			b.Omit(fsm.Omission{Path: name}, err.Error())
			return nil
		}

		file := workload.File{Path: storedAs + strings.TrimPrefix(name, top), Mode: 0o600, Modified: time.Now()}
		return b.Builder.Add(ctx, file, bytes.NewReader(content))
	})
}

// storeDisks reads the exports of the job. If one bitmap proves wrong, it trusts none.
func (b *backupRun) storeDisks(ctx context.Context) error {
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go b.watchRoom(reading, stop)

	err := b.storeEachDisk(ctx)
	if now := b.cursor.Position; errors.Is(err, workload.ErrUntracked) {
		b.Warn(err.Error() + "; so everything was read, and the backups before are marked as suspicious")
		b.cursor.WrongSince = max(b.before.LastFull, now-min(now, workload.ComparedParts)) + 1
		b.before.Disks = nil
		err = b.storeEachDisk(ctx)
	}

	if b.after.LastFull = b.before.LastFull; len(b.before.Disks) == 0 {
		b.after.LastFull = b.cursor.Position
	}

	return cmp.Or(context.Cause(reading), err)
}

func (b *backupRun) storeEachDisk(ctx context.Context) error {
	b.cursor.Sizes = nil
	for _, d := range b.drives {
		name := d.Target.Name
		stats, err := b.storeDisk(ctx, name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}

		b.cursor.Sizes = append(b.cursor.Sizes, fsm.PathSize{Path: name, Bytes: stats.Data})
		b.Notes = append(b.Notes, fmt.Sprintf("%s: read %s for %s of data",
			name, bytesize.Format(stats.Read), bytesize.Format(stats.Data)))
	}

	return nil
}

func (b *backupRun) storeDisk(ctx context.Context, name string) (stats workload.ImageStats, _ error) {
	conn, err := dial.Context(ctx, "unix", b.socket())
	if err != nil {
		return stats, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	bitmap := "none"
	if b.before.Disks[name] != "" {
		bitmap = bitmapName
	}

	image, err := nbd.Open(conn, name, bitmap)
	if err != nil {
		return stats, err
	}
	defer image.Disconnect()

	return b.Builder.AddImage(ctx, name+".raw", image, b.cursor.Position)
}
