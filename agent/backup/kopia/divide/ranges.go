package divide

import (
	"cmp"
	"fmt"

	"github.com/kopia/kopia/repo/manifest"

	"bcm/agent/backup/kopia/source"
)

// Readers leave huge files out and report them. The coordinator cuts each such file into ranges of bytes, one
// part for each, so that several readers can work on it. The join puts the ranges together.

const (
	// maxRanges is the greatest number of ranges of one file.
	maxRanges = 128
	// maxFilePathBytes limits the path of a huge file, because it is part of specs.
	maxFilePathBytes = 4000
)

// hugeFile is a file that is read in ranges.
type hugeFile struct {
	source.HugeFile
	parts    []*part // of the latest reading of the file, sorted by offset
	waiting  int
	repeated bool // it changed while it was first read, so it is read a second time
}

// queueHugeFiles makes parts of the files that a reader has left out.
func (c *Coordinator) queueHugeFiles(files []source.HugeFile) {
	for _, f := range files {
		if c.files[f.Path] != nil { // a part that was split has found it already
			continue
		}

		// Half of the remaining part numbers are kept for the files that other parts will find.
		most := min(maxRanges, maxRounds*c.Division.Readers, c.partsLeft()/2/len(files))
		c.files[f.Path] = &hugeFile{HugeFile: f}
		c.queueRanges(c.files[f.Path], max(most, 1), "")
	}
}

// queueRanges cuts a file into no more than most ranges, and queues a part for each. The size of a range is
// only ever doubled, so that most backups cut the file at the same offsets and deduplicate its data.
func (c *Coordinator) queueRanges(f *hugeFile, most int, reason string) {
	f.RangeBytes = cmp.Or(f.RangeBytes, c.RangeBytes)
	for f.RangeCount() > most {
		f.RangeBytes *= 2
	}

	f.parts = nil
	count := f.RangeCount()
	if count > c.partsLeft() {
		return
	}

	for i := range count {
		p := &part{spec: c.spec, file: f}
		p.spec.File = &source.FileRange{
			HugeFile:     f.HugeFile,
			Offset:       int64(i) * f.RangeBytes,
			AllowChanges: f.repeated,
		}

		p.Name = fmt.Sprintf("%s, range %d of %d", f.Path, i+1, count)
		p.Bytes = p.spec.File.Length()
		p.Reason = reason

		f.parts = append(f.parts, p)
		c.queue(p)
	}

	f.waiting = count
}

// handleRange notes the end of a range. If the file has changed, all its ranges are read once more,
// as an undivided backup would read the file.
func (c *Coordinator) handleRange(p *part) {
	f := p.file
	if p.report == nil {
		c.noteFailure(p, cmp.Or(p.problem, p.result.Failure))
	}

	if f.waiting--; f.waiting > 0 {
		return
	}

	changed := false
	for _, p := range f.parts {
		changed = changed || (p.report != nil && p.report.Range.Changed)
	}

	if !changed || f.repeated {
		for _, p := range f.parts {
			c.totals.Bytes += p.result.Bytes
		}
		return
	}

	f.repeated, f.parts = true, nil
	st, err := c.inspector.Stat(f.Path, 0)
	if err == nil && st.Ino == f.Inode {
		f.Size, f.Changed = int64(st.Size), source.Nanoseconds(st.Ctime)
		f.Modified = source.Nanoseconds(st.Mtime)
		c.queueRanges(f, max(min(maxRanges, c.partsLeft()/2), 1), "the file changed while it was read")
	}
}

// joined returns the ranges of the file for the join. A missing range is empty, and the join
// reads it. isStored reports whether the snapshot of a part exists.
func (f *hugeFile) joined(isStored func(manifest.ID) bool) *source.JoinedFile {
	file := &source.JoinedFile{HugeFile: f.HugeFile, Ranges: make([]source.StoredRange, len(f.parts))}
	for i, p := range f.parts {
		if p.ended && p.report != nil && isStored(p.report.Snapshot) {
			file.Ranges[i] = p.report.Range
		}
	}

	return file
}
