package storedfiles

import (
	"errors"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/internal/credential"
)

// WithholdCredentials lets the archive leave out the files that contain a credential of bcm.
func (w *ArchiveWriter) WithholdCredentials() { w.withholds = true }

// Withheld returns the number of files that the archive lacks for that reason.
func (w *ArchiveWriter) Withheld() int { return len(w.withheld) }

// addGuarded adds a file unless it contains a credential. The entry of a large file has begun when one is found, so
// it ends in zeros.
func (w *ArchiveWriter) addGuarded(name string, f backend.File, mode fs.FileMode, content io.Reader) error {
	guarded, err := credential.Guard(name, f.Size, content)
	if errors.Is(err, credential.ErrFound) {
		w.withheld = append(w.withheld, strconv.Quote(name)+" is left out")
		return nil
	}
	if err != nil {
		return err
	}

	padded := &paddedReader{content: guarded, missing: f.Size}
	err = w.packer.add(name, f, mode, padded)
	if padded.isCut {
		w.withheld = append(w.withheld, strconv.Quote(name)+" is incomplete, and ends in zeros")
	}

	return err
}

// addWithheldList adds a file that names the withheld ones, if there are any. A browser shows no trailer.
func (w *ArchiveWriter) addWithheldList() error {
	if len(w.withheld) == 0 {
		return nil
	}

	text := "These files contain a credential of bcm, which only users with the right cluster:write may download:\n\n" +
		strings.Join(w.withheld, "\n") + "\n"
	list := backend.File{Size: int64(len(text)), ModifiedAt: time.Now(), Owner: "0:0"}

	return w.packer.add(credential.WithheldList, list, 0o644, strings.NewReader(text))
}

// paddedReader continues with zeros where its content is cut off before a credential.
type paddedReader struct {
	content io.Reader
	missing int64
	isCut   bool
}

func (r *paddedReader) Read(p []byte) (n int, err error) {
	if !r.isCut {
		n, err = r.content.Read(p)
		r.isCut = errors.Is(err, credential.ErrFound)
	}

	if r.isCut {
		n, err = int(min(int64(len(p)), r.missing)), nil
		clear(p[:n])
		if r.missing == 0 {
			err = io.EOF
		}
	}

	r.missing -= int64(n)
	return n, err
}
