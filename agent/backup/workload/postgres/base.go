package postgres

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"bcm/agent/backup/workload"
	"bcm/fsm/table"
)

// baseReader stores the answer to BASE_BACKUP: an archive for each tablespace, and a manifest. Read returns the
// current one.
type baseReader struct {
	base
	transfer  *transfer
	builder   workload.Builder
	chunkSize int64

	ownerFound  chan workload.Owner
	hasManifest bool // it comes last

	kind    byte // of the current message
	content []byte
	err     error
}

// startBase begins to copy the server's files, and reads until their position is known.
func (b *backupRun) startBase(ctx context.Context) (_ *baseReader, err error) {
	r := &baseReader{ownerFound: make(chan workload.Owner, 1)}
	r.Timeline, r.Tablespaces = b.server.timeline, map[string]string{}
	if r.Began, err = b.server.now(ctx); err != nil {
		return nil, err
	}

	var prepared string // Debian keeps that setting outside of the files
	if err := b.server.ask(ctx, "SHOW max_prepared_transactions", &prepared); err != nil {
		return nil, err
	}

	r.MaxPrepared = uint32(parseNumber(prepared))

	const command = "BASE_BACKUP (LABEL 'bcm', CHECKPOINT 'fast', WAIT false, PROGRESS, MANIFEST 'yes')"
	if r.transfer, err = b.server.startTransfer(ctx, command); err != nil {
		return nil, err
	}

	expected := r.readHeader()
	if r.Start == 0 || r.err != nil {
		b.closeBase(r)
		return nil, cmp.Or(r.err, errors.New("the server has sent no position for its copy"))
	}

	_, done := b.Meter.Done()
	b.Meter.SetTotal(0, done+expected)
	r.chunkSize = workload.ChunkSize(smallestChunk, expected)

	return r, nil
}

func (b *backupRun) closeBase(r *baseReader) {
	r.transfer.close()
	for _, text := range r.transfer.warnings {
		b.Warn("the server warns: " + text)
	}
}

// storeAll stores the files in [newBaseDir]. A server that has found damaged pages still sends everything.
func (r *baseReader) storeAll(ctx context.Context, builder workload.Builder) error {
	r.builder = builder
	for r.err == nil {
		if err := r.storePart(ctx); err != nil {
			return err
		}
	}

	switch {
	case reportsDamage(r.err) && r.hasManifest:
		r.Damage = damagedFiles(r.transfer.warnings)
	case !errors.Is(r.err, io.EOF):
		return r.err
	}

	return nil
}

func reportsDamage(err error) bool {
	const dataCorrupted = "XX001"

	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == dataCorrupted
}

// tableFile matches the name of a table's file in a message of any language.
var tableFile = regexp.MustCompile(`\./((?:base|global|pg_tblspc)/[\w./]*\w)`)

func damagedFiles(warnings []string) (files []string) {
	const maxNamed = 10

	for _, text := range warnings {
		if found := tableFile.FindStringSubmatch(text); found != nil {
			files = append(files, found[1])
		}
	}

	if files = table.SortedSet(files); len(files) == 0 {
		return []string{"."}
	}
	return files[:min(len(files), maxNamed)]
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
	case reportsDamage(r.err): // it follows the last byte
		return 0, io.EOF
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
	kind, folder := r.kind, path.Join(newBaseDir, dataDir)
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
		err := r.builder.Add(ctx, manifest, r)
		r.hasManifest = err == nil

		return err
	case kind != 'n':
		return nil
	case r.Tablespaces[name] != "":
		folder = path.Join(newBaseDir, tablespacesDir, name)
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
		r.ownerFound <- r.Owner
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
