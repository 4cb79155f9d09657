package attributes

import (
	"io/fs"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/fileclass"
)

// Attributes are the properties of a file that kopia doesn't store. They are saved in the entry
// of the file's directory, in a field that kopia ignores. The names of the JSON fields are a
// stored format.
type Attributes struct {
	// Inode and ChangeTime (the inode's change time in nanoseconds) show whether a file is
	// unchanged since it was read. Both are zero if it must be read again.
	Inode      uint64 `json:"ino,omitempty"`
	ChangeTime int64  `json:"ctime,omitempty"`

	// SpecialType is the file type (S_IFMT) of pipes, sockets and devices. For kopia these are
	// empty files.
	SpecialType uint32 `json:"special,omitempty"`
	Device      uint64 `json:"rdev,omitempty"`

	// LinkKey is the same for all names of a file with hard links; see [LinkKey].
	LinkKey string `json:"links,omitempty"`

	// RangeBytes is set if the content was stored in ranges of this size. Its object ID then differs
	// from that of the same content in one piece.
	RangeBytes int64 `json:"range,omitempty"`

	// Splitter is set if the content was cut into chunks by another splitter than that of the
	// repository. That changes its object ID, too.
	Splitter string `json:"splitter,omitempty"`

	// Needs has the names of the files that a qcow2 image refers to, so that an unchanged one need not be opened.
	Needs []string `json:"needs,omitempty"`

	// Class says whether the content may be encrypted.
	Class fileclass.Class `json:"class,omitempty"`

	// Silent says that the content differs from that in an earlier backup, although no write has changed it.
	Silent bool `json:"silent,omitempty"`

	// IsPassage marks a directory of an undo backup that only leads to its entries. An undo leaves it as it is.
	IsPassage bool `json:"passage,omitempty"`

	// Identity is only set in an undo backup; see [IdentityOf].
	Identity string `json:"identity,omitempty"`

	// Modified is the modification time if kopia can't represent it.
	Modified *Instant `json:"mtime,omitempty"`

	Xattrs map[string][]byte `json:"xattrs,omitempty"`
}

// IsCutLike reports whether equal content gets the same object ID with both attributes.
func (a *Attributes) IsCutLike(other *Attributes) bool {
	return a.RangeBytes == other.RangeBytes && a.Splitter == other.Splitter
}

// Instant is a time in seconds and nanoseconds since 1970.
type Instant struct {
	Sec  int64 `json:"s"`
	Nsec int64 `json:"n,omitempty"`
}

// OfFile returns the attributes of an open file whose state is st. On an error, it returns those
// that it could read.
func OfFile(fd int, st *unix.Stat_t) (Attributes, error) { return readAttributes(st, xattrsByFD(fd)) }

// OfPath is like [OfFile] for a file that can't be opened. It doesn't follow links.
func OfPath(path string, st *unix.Stat_t) (Attributes, error) {
	return readAttributes(st, xattrsByPath(path))
}

func readAttributes(st *unix.Stat_t, x xattrs) (Attributes, error) {
	a := Attributes{Inode: st.Ino, ChangeTime: unix.TimespecToNsec(st.Ctim)}
	when := time.Unix(st.Mtim.Unix())
	if !time.Unix(0, when.UnixNano()).Equal(when) {
		a.Modified = &Instant{Sec: when.Unix(), Nsec: int64(when.Nanosecond())}
	}

	var err error
	a.Xattrs, err = x.all()
	return a, err
}

// specialBits maps the mode bits whose positions in Go differ from those in Linux.
var specialBits = map[uint32]fs.FileMode{
	unix.S_ISUID: fs.ModeSetuid,
	unix.S_ISGID: fs.ModeSetgid,
	unix.S_ISVTX: fs.ModeSticky,
}

// FileMode converts a Linux mode to one of Go.
func FileMode(mode uint32) fs.FileMode {
	m := fs.FileMode(mode & 0o777)
	switch mode & unix.S_IFMT {
	case unix.S_IFDIR:
		m |= fs.ModeDir
	case unix.S_IFLNK:
		m |= fs.ModeSymlink
	case unix.S_IFIFO:
		m |= fs.ModeNamedPipe
	case unix.S_IFSOCK:
		m |= fs.ModeSocket
	case unix.S_IFBLK:
		m |= fs.ModeDevice
	case unix.S_IFCHR:
		m |= fs.ModeDevice | fs.ModeCharDevice
	}

	for bit, special := range specialBits {
		if mode&bit != 0 {
			m |= special
		}
	}

	return m
}

// SystemMode converts the permissions of a mode to Linux mode bits.
func SystemMode(m fs.FileMode) uint32 {
	mode := uint32(m.Perm())
	for bit, special := range specialBits {
		if m&special != 0 {
			mode |= bit
		}
	}

	return mode
}
