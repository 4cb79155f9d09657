package storedfiles

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zip"

	"bcm/api/backend"
	"bcm/fsm"
)

// packer writes one archive format.
type packer interface {
	// add adds an entry. content is nil for everything except regular files.
	add(name string, f backend.File, mode fs.FileMode, content io.Reader) error
	Close() error
}

// ArchiveMediaTypes maps the archive formats to their media types.
var ArchiveMediaTypes = map[string]string{"tar.gz": "application/gzip", "zip": "application/zip"}

// ArchiveWriter writes an archive.
type ArchiveWriter struct {
	packer    packer
	withholds bool
	withheld  []string // a line for each file
}

// NewArchiveWriter returns a writer for one of the formats in [ArchiveMediaTypes].
func NewArchiveWriter(format string, to io.Writer) *ArchiveWriter {
	if format == "zip" {
		return &ArchiveWriter{packer: &zipPacker{zip.NewWriter(to)}}
	}
	packed := gzip.NewWriter(to)
	return &ArchiveWriter{packer: &tarPacker{tar.NewWriter(packed), packed}}
}

// Close writes the end of the archive. Without it, the archive is incomplete.
func (w *ArchiveWriter) Close() error {
	if err := w.addWithheldList(); err != nil {
		return err
	}

	return w.packer.Close()
}

// Add adds one file, folder or link to the archive. open returns the content of a file.
func (w *ArchiveWriter) Add(name string, f backend.File, open func() (io.ReadCloser, error)) error {
	mode, err := modeOf(f)
	if err != nil || name == "" || f.Type == "other" { // the root has no name, and pipes and devices have no content
		return err
	}
	if f.Type != "file" {
		return w.packer.add(name, f, mode, nil)
	}

	content, err := open()
	if err != nil {
		return err
	}

	add := w.packer.add
	if w.withholds {
		add = w.addGuarded
	}

	return errors.Join(add(name, f, mode, content), content.Close())
}

// modeOf converts the mode and type of a file in a backup.
func modeOf(f backend.File) (fs.FileMode, error) {
	bits, err := strconv.ParseUint(f.Mode, 8, 32)
	if err != nil {
		return 0, fsm.Errorf(fsm.Internal, "%s has an invalid file mode: %q", f.Path, f.Mode)
	}

	mode := fs.FileMode(bits & 0o777)
	for i, special := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if bits&(0o1000<<i) != 0 {
			mode |= special
		}
	}

	switch f.Type {
	case "directory":
		mode |= fs.ModeDir
	case "symlink":
		mode |= fs.ModeSymlink
	case "file", "other":
	default:
		return 0, fsm.Errorf(fsm.Unavailable, "%s can't be archived: it is not a file, folder or link", f.Path)
	}

	return mode, nil
}

// copyAll copies the content of a file. It returns an error if the size is not the expected
// one.
func copyAll(to io.Writer, f backend.File, content io.Reader) error {
	n, err := io.Copy(to, content)
	if err == nil && n != f.Size {
		err = fsm.Errorf(fsm.Unavailable, "%s is incomplete: read %d of %d bytes", f.Path, n, f.Size)
	}
	return err
}

// tarPacker is a tar archive, compressed with gzip.
type tarPacker struct {
	*tar.Writer
	compressor *gzip.Writer
}

func (t *tarPacker) add(name string, f backend.File, mode fs.FileMode, content io.Reader) error {
	h := &tar.Header{
		Name:    name,
		ModTime: f.ModifiedAt,
		Format:  tar.FormatPAX,
		Mode:    int64(mode.Perm()),
	}

	specialBits := map[int64]fs.FileMode{
		0o1000: fs.ModeSticky,
		0o2000: fs.ModeSetgid,
		0o4000: fs.ModeSetuid,
	}

	for bit, special := range specialBits {
		if mode&special != 0 {
			h.Mode |= bit
		}
	}

	if _, err := fmt.Sscanf(f.Owner, "%d:%d", &h.Uid, &h.Gid); err != nil {
		return fsm.Errorf(fsm.Internal, "%s has an invalid owner: %q", f.Path, f.Owner)
	}

	switch {
	case mode.IsDir():
		h.Typeflag, h.Name = tar.TypeDir, name+"/"
	case content == nil:
		h.Typeflag, h.Linkname = tar.TypeSymlink, f.Target
	default:
		h.Typeflag, h.Size = tar.TypeReg, f.Size
	}

	err := t.WriteHeader(h)
	if err != nil || content == nil {
		return err
	}

	return copyAll(t, f, content)
}

func (t *tarPacker) Close() error { return errors.Join(t.Writer.Close(), t.compressor.Close()) }

// zipDate returns the nearest date that a zip file can hold.
func zipDate(at time.Time) time.Time {
	first := time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)
	last := time.Date(2107, 12, 31, 0, 0, 0, 0, time.UTC)
	switch {
	case at.Before(first):
		return first
	case at.After(last):
		return last
	}

	return at
}

// zipPacker is a zip archive. The format can't store owners.
type zipPacker struct{ *zip.Writer }

func (z *zipPacker) add(name string, f backend.File, mode fs.FileMode, content io.Reader) error {
	h := &zip.FileHeader{
		Name:     name,
		Modified: zipDate(f.ModifiedAt),
		Method:   zip.Deflate,
	}

	if mode.IsDir() {
		h.Name += "/"
		h.Method = zip.Store
	}

	h.SetMode(mode)
	to, err := z.CreateHeader(h)
	switch {
	case err != nil || mode.IsDir():
		return err
	case content == nil:
		_, err := io.WriteString(to, f.Target)
		return err
	}

	return copyAll(to, f, content)
}
