package tree

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// sliceBytes is the length of the text of a slice.
const sliceBytes = largeObjectBytes

// SliceDirectories returns a repository for kopia's garbage collection, which holds each directory
// that it reads in memory. In this repository, a large directory consists of subdirectories that
// don't exist, each with a slice of its entries. So kopia reaches the same objects with little
// memory. Only directories may be opened in it.
func SliceDirectories(w repo.DirectRepositoryWriter) repo.DirectRepositoryWriter {
	return &slicingRepository{DirectRepositoryWriter: w, slices: map[object.ID]slice{}}
}

type slicingRepository struct {
	repo.DirectRepositoryWriter

	mu     sync.Mutex
	slices map[object.ID]slice // those that kopia has not opened yet
}

// slice stands for the entries of a directory that begin in a range of offsets.
type slice struct {
	dir      *Entry
	end      int64 // see largeDirectory
	from, to int64
}

// VerifyObject returns the contents of an object. A slice has none.
func (s *slicingRepository) VerifyObject(ctx context.Context, id object.ID) ([]content.ID, error) {
	s.mu.Lock()
	_, isSlice := s.slices[id]
	s.mu.Unlock()

	if isSlice {
		return nil, nil
	}

	return s.DirectRepositoryWriter.VerifyObject(ctx, id)
}

// OpenObject opens a directory or a slice. Each slice can be opened once.
func (s *slicingRepository) OpenObject(ctx context.Context, id object.ID) (object.Reader, error) {
	s.mu.Lock()
	part, isSlice := s.slices[id]
	delete(s.slices, id)
	s.mu.Unlock()

	if isSlice {
		return s.openSlice(ctx, part)
	}

	dir := &Entry{DirEntry: snapshot.DirEntry{Type: snapshot.EntryTypeDirectory, ObjectID: id}}
	r, length, err := openDirectory(ctx, s.DirectRepositoryWriter, dir)
	if err != nil {
		return nil, err
	}

	large, err := asLarge(r.clone(), length)
	switch {
	case err != nil:
		return nil, err
	case large == nil:
		return r.opened, nil
	}

	return s.listSlices(large)
}

// listSlices returns a directory with the slices of a large one.
func (s *slicingRepository) listSlices(d *largeDirectory) (object.Reader, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	list := snapshot.DirManifest{StreamType: StreamType}
	for from := int64(0); from < d.end; from += sliceBytes {
		var random [16]byte
		_, _ = rand.Read(random[:]) // it never fails

		id, err := object.ParseID(fmt.Sprintf("k%x", random))
		if err != nil {
			return nil, err
		}

		s.slices[id] = slice{d.dir, d.end, from, from + sliceBytes}
		list.Entries = append(list.Entries, &snapshot.DirEntry{
			Name:     strconv.FormatInt(from, 10),
			Type:     snapshot.EntryTypeDirectory,
			ObjectID: id,
		})
	}

	text, err := json.Marshal(list)
	return textObject{bytes.NewReader(text)}, err
}

// openSlice returns a directory with the entries of a slice. A slice ends at the position at which
// the next one begins, so each entry is in exactly one.
func (s *slicingRepository) openSlice(ctx context.Context, part slice) (object.Reader, error) {
	r := &objectReader{
		ctx: ctx,
		rep: s.DirectRepositoryWriter,
		dir: part.dir,
	}

	d := &largeDirectory{objectReader: r, end: part.end}

	from, err := d.positionAfter(part.from)
	if err != nil {
		return nil, err
	}

	to, err := d.positionAfter(part.to)
	if err != nil {
		return nil, err
	}

	var entries []byte
	if from < to {
		entries, err = d.read(from, to-1)
	}

	return textObject{bytes.NewReader(slices.Concat([]byte(directoryHead), entries, []byte("]}")))}, err
}

// EmptyDirectory returns the object of a directory without entries.
func EmptyDirectory() object.Reader { return textObject{bytes.NewReader([]byte(directoryHead + "]}"))} }

// textObject is an object in memory.
type textObject struct{ *bytes.Reader }

func (t textObject) Length() int64 { return t.Size() }
func (textObject) Close() error    { return nil }
