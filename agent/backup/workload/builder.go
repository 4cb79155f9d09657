package workload

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"
)

// Builder puts a snapshot together. Paths are relative to its root. It is not safe for concurrent use.
type Builder interface {
	// Add stores a file, a link with its target as content, or a folder. Missing folders above get the same owner.
	Add(ctx context.Context, f File, content io.Reader) error
	// AddImage stores an image, and takes its clean chunks from the parent's file at the same path. It reads one of
	// [ComparedParts] of these anyway, and returns [ErrUntracked] if they differ. turn selects that part.
	AddImage(ctx context.Context, path string, image Image, turn uint64) (ImageStats, error)
	// Keep takes some entries of one of the parent's folders unread. It returns [backup.ErrCorrupt] unless the
	// storage has all their data.
	Keep(ctx context.Context, folder string, wanted func(name string) bool) error
	// OpenAhead returns a file of the snapshot of [Run.Ahead], or [backup.ErrNotFound].
	OpenAhead(ctx context.Context, path string) (io.ReadCloser, error)
	// Apart lets work add entries while this builder is in use, and returns when the storage has their data. Neither
	// waits for the uploads of the other.
	Apart(ctx context.Context, work func(context.Context, Builder) error) error
	// Flush returns when the storage has the data of all that was added.
	Flush(ctx context.Context) error
	// Move renames an entry, if it exists.
	Move(from, to string)
	// Remove removes entries, if they exist.
	Remove(paths ...string)
}

// File describes an entry of a snapshot.
type File struct {
	Path      string
	Mode      fs.FileMode
	Modified  time.Time
	Owner     Owner
	ChunkSize int64 // a result of [ChunkSize]; 0 for the repository's default
}

// Owner is the user and the group of a file.
type Owner struct {
	UID  uint32 `json:"uid"`
	GID  uint32 `json:"gid"`
	Name string `json:"name,omitempty"` // of both
}

// ChunkSize returns the size of the chunks for some bytes. Small ones store less for each change, but each costs
// memory in the index and in prunes. The steps are wide, because another size stores everything again.
func ChunkSize(smallest, bytes int64) int64 {
	const maxChunks, largest = 2 << 20, 4 << 20

	size := smallest
	for bytes/size > maxChunks && size < largest {
		size = min(4*size, largest)
	}

	return size
}

// Image is a disk in the state of one moment.
type Image interface {
	io.ReaderAt
	Size() int64
	// ExtentAt describes the bytes from an offset on. The offsets never decrease.
	ExtentAt(offset int64) (Extent, error)
}

// Extent is a part of an image about which the same is known.
type Extent struct {
	End   int64
	Zero  bool // it reads as zeros
	Clean bool // it is unchanged since the parent
}

// ImageStats are bytes of an image.
type ImageStats struct {
	Read int64
	Data int64 // in the chunks that are not all zeros
}

// ComparedParts is the number of backups after which each clean chunk has been compared with the disk.
const ComparedParts = 30

// ErrUntracked says that an image has changed where it claims to be clean.
var ErrUntracked = errors.New("the disk has changes that were not tracked")
