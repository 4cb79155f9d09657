package tree

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/spill"
)

// kopia holds all entries of a directory in memory until it stores it. So it gets a huge directory
// as a number of batches: subdirectories that don't exist, each with a range of the names. The
// Writer puts the text of each batch into a temporary file. When kopia stores the directory with
// the batches, the Writer stores their texts instead. The result is the same object as without
// batches.

// batchSuffix ends the name of each batch. With it, kopia's paths of the batch and its entries are
// those that they have without batches. No real name contains a slash.
const batchSuffix = "/.."

var errUnknownBatch = errors.New("a batch of a large directory was not saved")

// BatchName returns the name for kopia of the nth batch of a directory.
func BatchName(n int) string { return fmt.Sprintf("%012d%s", n, batchSuffix) }

// BatchCorrection returns the last entry of a directory with batches. It has no content, and
// corrects the directory's summary, in which kopia counts each batch as a subdirectory. newest is
// the time that the summary gets at least.
func BatchCorrection(batches int, newest fs.UTCTimestamp) *snapshot.DirEntry {
	return &snapshot.DirEntry{
		Name:       BatchName(batches),
		Type:       snapshot.EntryTypeDirectory,
		DirSummary: &fs.DirectorySummary{TotalDirCount: -int64(batches), MaxModTime: newest},
	}
}

// Batches holds the batches of one directory until the directory is stored.
type Batches struct {
	mu    sync.Mutex
	file  spill.File
	saved map[object.ID]*batch // by the ID that kopia got for it

	pieces []piece // in the repository, for checkpoints
}

// batch is the text of some entries. Each of its two parts may be empty.
type batch struct {
	parts      [2]spill.Extent // the subdirectories and the other entries
	unfinished bool            // a checkpoint or a cancellation has saved it
}

// UseBatches announces that all entries of a directory are in batches. The batches must be in the
// order of the names, and the caller must close the result after kopia has stored the directory.
func (r *DirAttributes) UseBatches(tempDir string) *Batches {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.batches = &Batches{file: spill.File{Dir: tempDir}, saved: map[object.ID]*batch{}}
	return r.batches
}

// IsEmpty reports whether no batch with an entry was saved.
func (b *Batches) IsEmpty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.saved) == 0
}

// Close frees the temporary file.
func (b *Batches) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.file.Close()
}

// writeBatched handles the text of a batch, or of a directory that consists of batches.
func (d *directoryWriter) writeBatched(b *Batches, p []byte) error {
	end := bytes.Index(p, []byte(entriesEnd))
	if end < 0 {
		return errDirectoryFormat
	}

	entries := p[firstPosition:end]
	first, err := leadingString(entries[len(entryPrefix):])
	if err != nil {
		return err
	}
	if strings.HasSuffix(first, batchSuffix) {
		return d.join(b, p, p[end:len(p)-len(objectEnd)])
	}

	var parts [2]bytes.Buffer
	for i, text := range splitByType(entries) {
		out := bufio.NewWriter(&parts[i])
		if err := errors.Join(d.attributes.addTo(out, text), out.Flush()); err != nil {
			return err
		}
	}

	d.result, err = b.save(parts[0].Bytes(), parts[1].Bytes())
	return err
}

// splitByType divides kopia's text of entries into the subdirectories and the others.
func splitByType(entries []byte) [2][]byte {
	first := len(entries)
	for _, other := range []snapshot.EntryType{snapshot.EntryTypeFile, snapshot.EntryTypeSymlink} {
		if i := bytes.Index(entries[:first], []byte(`","type":"`+other+`"`)); i >= 0 {
			first = bytes.LastIndex(entries[:i], []byte(entryPrefix))
		}
	}

	return [2][]byte{bytes.TrimSuffix(entries[:first], []byte(",")), entries[first:]}
}

// save adds a batch to the temporary file and returns an ID for it. No such object exists.
func (b *Batches) save(parts ...[]byte) (object.ID, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	saved := &batch{}
	for i, text := range parts {
		var err error
		saved.parts[i], err = b.file.Append(func(out *bufio.Writer) { _, _ = out.Write(text) })
		if err != nil {
			return object.EmptyID, err
		}
	}

	id, err := object.ParseID(fmt.Sprintf("k%032x", len(b.saved)))
	b.saved[id] = saved
	return id, err
}

// join stores a directory that consists of batches. summary is its text from the end of the entries
// to the last brace.
func (d *directoryWriter) join(b *Batches, p, summary []byte) error {
	var dir snapshot.DirManifest
	if err := json.Unmarshal(p, &dir); err != nil {
		return err
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	batches, err := b.resolve(dir.Entries)
	if err != nil {
		return err
	}

	end, err := d.ending()
	if err != nil {
		return err
	}

	head, tail := directoryHead, string(summary)+end
	if len(batches) == 0 {
		head, tail = strings.TrimSuffix(head, "[")+"null", strings.TrimPrefix(tail, "]")
	}

	if dir.Summary.IncompleteReason != "" {
		d.result, err = d.concatenate(b, batches, head, tail)
		return err
	}

	out := bufio.NewWriterSize(d.Writer, writeBufferBytes)
	_, _ = out.WriteString(head) // Flush returns the error
	if err := b.copy(out, append(extents(batches, 0), extents(batches, 1)...)); err != nil {
		return err
	}

	_, _ = out.WriteString(tail)
	return out.Flush()
}

// resolve returns the batches that kopia's entries stand for, except the empty ones.
func (b *Batches) resolve(entries []*snapshot.DirEntry) ([]*batch, error) {
	var all []*batch
	for _, e := range entries {
		sum := e.DirSummary
		if sum == nil || !strings.HasSuffix(e.Name, batchSuffix) {
			return nil, fmt.Errorf("%w: %q is outside the batches", errUnknownBatch, e.Name)
		}

		if saved := b.saved[e.ObjectID]; saved != nil {
			saved.unfinished = sum.IncompleteReason != ""
			all = append(all, saved)
		} else if sum.TotalFileCount+sum.TotalSymlinkCount+sum.TotalDirCount > 1 {
			return nil, errUnknownBatch
		}
	}

	return all, nil
}

// extents returns one of the two parts of each batch, unless it is empty.
func extents(batches []*batch, part int) []spill.Extent {
	var all []spill.Extent
	for _, b := range batches {
		if b.parts[part].Length > 0 {
			all = append(all, b.parts[part])
		}
	}

	return all
}

// copy writes texts from the temporary file with commas between them.
func (b *Batches) copy(out io.Writer, texts []spill.Extent) error {
	separator := ""
	for _, e := range texts {
		if _, err := io.Copy(out, io.MultiReader(strings.NewReader(separator), b.file.Reader(e))); err != nil {
			return err
		}
		separator = ","
	}

	return nil
}
