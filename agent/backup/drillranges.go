package backup

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
)

const (
	// drillRangeBytes is the length of a range. It is several times that of the chunks of a file, which
	// are read whole.
	drillRangeBytes = 16 << 20
	// minRangesShare is the part of a drill's limit that its large files get at least: a quarter.
	minRangesShare = 4
)

// checkLargeFiles reads ranges of the files that are too large for the scratch directory. They share a
// number of bytes.
func (d *drill) checkLargeFiles(ctx context.Context, files []rankedFile, bytes int64) error {
	for _, f := range files {
		share := max(bytes, d.maxBytes/minRangesShare) / int64(len(files))
		starts := rangeStarts(f.entry.Size, share)
		size := min(f.entry.Size, int64(len(starts))*drillRangeBytes)
		d.meter.AddTotal(1, size)
		d.meter.SetItem(f.path)

		switch err := d.readRanges(ctx, f, starts); {
		case errors.Is(err, ErrCorrupt):
			d.mismatches = append(d.mismatches, Warning{Path: f.path, Reason: err.Error()})
		case err != nil:
			return err
		default:
			d.files++
			d.bytes += size
		}

		d.meter.AddDone(1, size)
	}

	return nil
}

// rangeStarts spreads ranges of about so many bytes over a file: one at each end, and the others at
// random places of equal sections.
func rangeStarts(size, bytes int64) []int64 {
	count := max(bytes/drillRangeBytes, 3)
	var starts []int64
	if size <= count*drillRangeBytes {
		for at := int64(0); at < size; at += drillRangeBytes {
			starts = append(starts, at)
		}
		return starts
	}

	section := (size - 2*drillRangeBytes) / (count - 2)
	for i := range count - 2 {
		starts = append(starts, drillRangeBytes+i*section+rand.Int64N(section-drillRangeBytes+1))
	}

	return append(starts, 0, size-drillRangeBytes)
}

// readRanges reads ranges of a file from the storage. The engine verifies their checksums.
func (d *drill) readRanges(ctx context.Context, f rankedFile, starts []int64) (err error) {
	content, err := d.openUncached(ctx, f.path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, content.Close()) }()

	for _, start := range starts {
		if _, err := content.Seek(start, io.SeekStart); err != nil {
			return err
		}

		_, err := io.CopyN(io.Discard, content, min(drillRangeBytes, f.entry.Size-start))
		if err != nil {
			return err
		}
	}

	return nil
}

// openUncached opens a file of the snapshot for reading from the storage.
func (d *drill) openUncached(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	uncached := d.repo
	uncached.CacheDir = ""
	return d.engine.Open(ctx, uncached, d.snapshot, name)
}
