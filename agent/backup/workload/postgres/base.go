package postgres

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"bcm/agent/backup/workload"
)

// baseReader stores the answer to BASE_BACKUP: an archive for each tablespace, and a manifest. Read returns the
// current one.
type baseReader struct {
	base
	transfer  *transfer
	builder   workload.Builder
	dir       string
	chunkSize int64

	kind    byte // of the current message
	content []byte
	err     error
}

// fetchBase copies the server's files into a folder of the snapshot.
func (b *backupRun) fetchBase(ctx context.Context, dir string) (_ base, err error) {
	r := &baseReader{builder: b.Builder, dir: dir}
	r.Timeline, r.Tablespaces = b.server.timeline, map[string]string{}
	if r.Began, err = b.server.now(ctx); err != nil {
		return base{}, err
	}

	const command = "BASE_BACKUP (LABEL 'bcm', CHECKPOINT 'fast', WAIT false, PROGRESS, MANIFEST 'yes')"
	if r.transfer, err = b.server.startTransfer(ctx, command); err != nil {
		return base{}, err
	}
	defer func() {
		r.transfer.close()
		for _, text := range r.transfer.warnings {
			b.Warn("the server warns: " + text)
		}
	}()

	expected := r.readHeader()
	_, done := b.Meter.Done()
	b.Meter.SetTotal(0, done+expected)
	r.chunkSize = workload.ChunkSize(smallestChunk, expected)

	for r.err == nil {
		if err := r.storePart(ctx); err != nil {
			return base{}, err
		}
	}

	if !errors.Is(r.err, io.EOF) || r.Start == 0 {
		return base{}, r.err
	}

	r.Ended, err = b.server.now(ctx)
	return r.base, err
}

// readHeader reads the rows before the first archive, and returns the estimated size of all.
func (r *baseReader) readHeader() (bytes int64) {
	r.advance()
	for _, row := range r.transfer.rows {
		switch len(row) {
		case 2: // position and timeline
			r.Start = parsePosition(row[0])
		case 3: // a tablespace, its folder and its kilobytes
			if bytes += parseNumber(row[2]) << 10; path.IsAbs(row[1]) {
				r.Tablespaces[row[0]] = row[1]
			}
		}
	}

	return bytes
}

func (r *baseReader) advance() { r.kind, r.content, r.err = r.transfer.next() }

func (r *baseReader) Read(p []byte) (int, error) {
	for r.kind == 'p' || r.kind == 'd' && len(r.content) == 0 { // p reports the progress
		r.advance()
	}

	switch {
	case r.err != nil:
		return 0, r.err
	case r.kind != 'd':
		return 0, io.EOF
	}

	n := copy(p, r.content)
	r.content = r.content[n:]

	return n, nil
}

// storePart stores what the current message announces, if anything.
func (r *baseReader) storePart(ctx context.Context) error {
	kind, folder := r.kind, path.Join(r.dir, dataDir)
	name, _, _ := strings.Cut(string(r.content), ".tar")
	r.advance()

	switch {
	case kind == 'm':
		manifest := workload.File{
			Path:     folder + "/backup_manifest",
			Mode:     0o600,
			Modified: r.Began.Time(),
			Owner:    r.Owner,
		}
		return r.builder.Add(ctx, manifest, r)
	case kind != 'n':
		return nil
	case r.Tablespaces[name] != "":
		folder = path.Join(r.dir, tablespacesDir, name)
	case name != "base":
		return fmt.Errorf("the tablespace %s was made with allow_in_place_tablespaces; move its tables elsewhere", name)
	}

	for archive := tar.NewReader(r); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = r.storeEntry(ctx, folder, header, archive)
		}
		if err != nil {
			return err
		}
	}
}

func (r *baseReader) storeEntry(ctx context.Context, folder string, h *tar.Header, content io.Reader) error {
	if r.Owner.Name == "" {
		r.Owner = workload.Owner{UID: uint32(h.Uid), GID: uint32(h.Gid), Name: "postgres"}
	}

	f := workload.File{
		Path:      folder + path.Clean("/"+h.Name),
		Mode:      fs.FileMode(h.Mode).Perm(),
		Modified:  h.ModTime,
		Owner:     r.Owner,
		ChunkSize: r.chunkSize,
	}

	switch h.Typeflag {
	case tar.TypeDir:
		f.Mode |= fs.ModeDir
	case tar.TypeSymlink: // to a tablespace; no copy may lead to the original's
		f.Mode |= fs.ModeSymlink
		content = strings.NewReader(path.Join("../..", tablespacesDir, path.Base(h.Name)))
	}

	r.Bytes += h.Size
	return r.builder.Add(ctx, f, content)
}
