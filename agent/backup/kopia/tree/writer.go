package tree

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/fileclass"
	"bcm/agent/backup/kopia/provider"
)

var errDirectoryFormat = errors.New("kopia uses an unknown format for directories")

// DirAttributes holds the attributes of the entries of one directory until the directory is stored.
type DirAttributes struct {
	mu sync.Mutex
	// entries with only an inode, a change time and a class, by name; separate to save memory in large
	// directories
	versionOnly map[string]version
	entries     map[string]attributes.Attributes // all others

	batches *Batches // nil unless the directory is huge
}

// version identifies the content of a file on disk.
type version struct {
	inode   uint64
	changed int64
	class   fileclass.Class
}

// Set records the attributes of an entry.
func (r *DirAttributes) Set(name string, a attributes.Attributes) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil {
		r.versionOnly = map[string]version{}
		r.entries = map[string]attributes.Attributes{}
	}

	if hasOnlyVersion(&a) {
		r.versionOnly[name] = version{a.Inode, a.ChangeTime, a.Class}
		delete(r.entries, name)
	} else {
		r.entries[name] = a
		delete(r.versionOnly, name)
	}
}

// Delete forgets the attributes of an entry whose batch is finished.
func (r *DirAttributes) Delete(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	delete(r.versionOnly, name)
	delete(r.entries, name)
}

func (r *DirAttributes) batchesOrNil() *Batches {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.batches
}

// get returns the attributes of an entry.
func (r *DirAttributes) get(name string) (attributes.Attributes, bool) {
	if v, ok := r.versionOnly[name]; ok {
		return attributes.Attributes{Inode: v.inode, ChangeTime: v.changed, Class: v.class}, true
	}
	a, ok := r.entries[name]
	return a, ok
}

// Writer is a repository writer that adds the attributes of the entries to the directories.
type Writer struct {
	repo.RepositoryWriter
	root func() attributes.Root // returns the attributes of the root directory

	mu      sync.Mutex
	records map[string]*DirAttributes // by path of the directory
}

// NewWriter returns a writer for one snapshot. It calls root when it stores the root directory.
func NewWriter(w repo.RepositoryWriter, root func() attributes.Root) *Writer {
	return &Writer{
		RepositoryWriter: w,
		root:             root,
		records:          map[string]*DirAttributes{},
	}
}

// AttributesOf returns the attributes of a directory's entries; "." is the root.
func (w *Writer) AttributesOf(dir string) *DirAttributes {
	w.mu.Lock()
	defer w.mu.Unlock()

	r := w.records[dir]
	if r == nil {
		r = &DirAttributes{}
		w.records[dir] = r
	}

	return r
}

// Drop forgets the attributes of a directory that was stored.
func (w *Writer) Drop(dir string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.records, dir)
}

// VerifyObject does nothing. kopia calls it for each file that the source reader has just
// stored.
func (*Writer) VerifyObject(context.Context, object.ID) ([]content.ID, error) {
	return nil, nil
}

// NewObjectWriter implements repo.RepositoryWriter.
func (w *Writer) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	inner := w.RepositoryWriter.NewObjectWriter(ctx, o)
	dir, ok := strings.CutPrefix(o.Description, "DIR:")
	if !ok || o.Prefix == "" {
		return inner
	}

	return &directoryWriter{
		Writer:     inner,
		ctx:        ctx,
		options:    o,
		parent:     w,
		dir:        dir,
		attributes: w.AttributesOf(dir),
	}
}

// directoryWriter writes a directory object.
type directoryWriter struct {
	object.Writer
	ctx        context.Context
	options    object.WriterOptions
	parent     *Writer
	dir        string
	attributes *DirAttributes

	result object.ID // set if the directory was stored in another way than through Writer
}

const (
	// entryPrefix is the beginning of each entry in a directory. It can't occur inside a string,
	// because quotation marks are escaped there.
	entryPrefix = `{"name":`
	objectEnd   = "}\n"

	writeBufferBytes = 64 << 10
)

// Write receives a whole directory as JSON and adds a field to each entry with attributes.
func (d *directoryWriter) Write(p []byte) (int, error) {
	if !bytes.HasPrefix(p, []byte(`{"stream":`)) || !bytes.HasSuffix(p, []byte(objectEnd)) {
		return 0, errDirectoryFormat
	}

	batches := d.attributes.batchesOrNil()
	if batches != nil && bytes.HasPrefix(p, []byte(directoryHead+entryPrefix)) {
		err := d.writeBatched(batches, p)
		if err != nil { // kopia would first read all other batches
			provider.OperationOf(d.ctx).Fail(err)
		}
		return len(p), err
	}

	if batches != nil { // an empty batch, which has the path of its directory but not its attributes
		return d.Writer.Write(p)
	}

	end, err := d.ending()
	if err != nil {
		return 0, err
	}

	out := bufio.NewWriterSize(d.Writer, writeBufferBytes)
	if err := d.attributes.addTo(out, p[:len(p)-len(objectEnd)]); err != nil {
		return 0, err
	}

	_, _ = out.WriteString(end) // Flush returns the error
	return len(p), out.Flush()
}

// Result returns the ID of the directory.
func (d *directoryWriter) Result() (object.ID, error) {
	if d.result != object.EmptyID {
		return d.result, nil
	}
	return d.Writer.Result()
}

// ending returns the text after the summary. In the root, it contains the root's attributes.
func (d *directoryWriter) ending() (string, error) {
	if d.dir != "." {
		return objectEnd, nil
	}

	text, err := json.Marshal(d.parent.root())
	return `,"bcm":` + string(text) + objectEnd, err
}

// addTo writes kopia's text of entries, and adds the attributes to each.
func (r *DirAttributes) addTo(out *bufio.Writer, rest []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	for {
		at := bytes.Index(rest, []byte(entryPrefix))
		if at < 0 {
			break
		}

		_, _ = out.Write(rest[:at+1]) // Flush returns the error
		rest = rest[at+1:]
		name, err := leadingString(rest[len(entryPrefix)-1:])
		if err != nil {
			return err
		}

		if a, ok := r.get(name); ok {
			if err := writeAttributes(out, &a); err != nil {
				return err
			}
			_ = out.WriteByte(',')
		}
	}

	_, _ = out.Write(rest)
	return nil
}

// leadingString returns the JSON string at the beginning of p.
func leadingString(p []byte) (string, error) {
	for i := 1; i < len(p); i++ {
		switch p[i] {
		case '\\':
			i++
		case '"':
			if text := p[1:i]; bytes.IndexByte(text, '\\') < 0 {
				return string(text), nil
			}
			var text string
			err := json.Unmarshal(p[:i+1], &text)
			return text, err
		}
	}

	return "", errDirectoryFormat
}

// hasOnlyVersion reports whether only the inode, its change time and the class are set.
func hasOnlyVersion(a *attributes.Attributes) bool {
	plainContent := a.SpecialType == 0 && a.RangeBytes == 0 && a.Splitter == "" && a.Needs == nil
	isUnmarked := !a.Silent && !a.IsPassage && a.Identity == ""
	plainMetadata := a.LinkKey == "" && a.Modified == nil && len(a.Xattrs) == 0

	return plainContent && plainMetadata && isUnmarked
}

// writeAttributes writes the attributes as a JSON field.
func writeAttributes(out *bufio.Writer, a *attributes.Attributes) error {
	if !hasOnlyVersion(a) {
		text, err := json.Marshal(a)
		if err != nil {
			return err
		}

		_, _ = fmt.Fprintf(out, `"bcm":%s`, text) // Flush returns the error
		return nil
	}

	text := append(out.AvailableBuffer(), `"bcm":{`...) // the same as json.Marshal, but ten times as fast
	if a.ChangeTime != 0 {
		text = append(text, `"ino":`...)
		text = strconv.AppendUint(text, a.Inode, 10)
		text = append(text, `,"ctime":`...)
		text = strconv.AppendInt(text, a.ChangeTime, 10)
	}

	if a.ChangeTime != 0 && a.Class != fileclass.None {
		text = append(text, ',')
	}
	if a.Class != fileclass.None {
		text = append(text, `"class":"`...)
		text = append(text, a.Class...)
		text = append(text, '"')
	}

	_, _ = out.Write(append(text, '}'))
	return nil
}
