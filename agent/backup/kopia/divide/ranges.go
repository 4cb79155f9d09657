package divide

import (
	"cmp"
	"fmt"

	"github.com/kopia/kopia/repo/manifest"

	"bcm/agent/backup/kopia/source"
)

const (
	// maxRanges is the most ranges of one file.
	maxRanges = 128
	// maxFilePathBytes limits the path of a huge file, because it is part of specs.
	maxFilePathBytes = 4000
)

// hugeFile is a file that is read in ranges.
type hugeFile struct {
	source.HugeFile
	parts    []*part // of the last round, in the order of the file
	waiting  int
	repeated bool // it has changed during the first round
}

// queueHugeFiles makes parts of the files that a reader has left out.
func (c *Coordinator) queueHugeFiles(files []source.HugeFile) {
	for _, f := range files {
		if c.files[f.Path] != nil { // a part that was split has found it already
			continue
		}

		// Half of the room stays for the files that other parts will find.
		most := min(maxRanges, maxRounds*c.Division.Readers, c.room()/2/len(files))
		c.files[f.Path] = &hugeFile{HugeFile: f}
		c.queueRanges(c.files[f.Path], max(most, 1), "")
	}
}

// queueRanges makes at most so many parts of a file. Ranges grow in powers of two, so that they
// have the same seams in most backups.
func (c *Coordinator) queueRanges(f *hugeFile, most int, reason string) {
	f.RangeBytes = cmp.Or(f.RangeBytes, c.RangeBytes)
	for f.RangeCount() > most {
		f.RangeBytes *= 2
	}

	f.parts = nil
	count := f.RangeCount()
	if count > c.room() {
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
		c.queueRanges(f, max(min(maxRanges, c.room()/2), 1), "the file changed while it was read")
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
