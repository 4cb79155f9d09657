package source

import (
	"errors"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
	"bcm/internal/filename"
)

// Clue is something that a reader has seen of a database or a disk image. Several readers may share the files of
// one database, so only [Source.Examine] draws conclusions.
type Clue struct {
	Path string // in the snapshot

	// Exactly one of these fields is set.
	Changed fsm.OmissionKind `cbor:",omitempty"` // the file changed while it was read
	Server  fsm.OmissionKind `cbor:",omitempty"` // the folder has the data of a database server
	Needs   string           `cbor:",omitempty"` // one of [attributes.Attributes.Needs]
	SQLite  sqliteState      `cbor:",omitzero"`
}

func (s *reader) addClue(c Clue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clues[c] = true
}

// noteServer records a clue if the name of a file marks the data folder of a server.
func (f *fileNode) noteServer() {
	switch in := f.parent; {
	case f.reader.onlyCounts():
	case f.diskName == "pg_control" && in.diskName == "global":
		f.reader.addClue(Clue{Path: path.Dir(in.rel), Server: fsm.TornPostgreSQL})
	case f.diskName == "ibdata1" || f.diskName == "aria_log_control":
		f.reader.addClue(Clue{Path: in.rel, Server: fsm.TornMariaDB})
	}
}

// noteContent looks at a file that was just read, and returns the files that it needs.
func (f *fileNode) noteContent(fd int) (needs []string) {
	f.noteLog(false)

	inSectors := f.size > 0 && f.size%sectorSize == 0
	if !inSectors && (f.size < minQcowSize || f.size%8 != 0) { // a new qcow2 image ends with a table
		return nil
	}

	head := readAt(fd, 0, sectorSize)
	if strings.HasPrefix(head, sqliteMagic) {
		f.noteDatabase()
	}
	if strings.HasPrefix(head, qcowMagic) {
		for _, name := range qcowNeeds(fd) {
			needs = append(needs, filename.Stored(name))
		}
	}

	return needs
}

// noteUnstable warns of a file that changed each time it was read.
func (f *fileNode) noteUnstable() {
	at := f.snapshotPath()
	f.reader.warn(at, changedWhileRead)

	head := f.headOf(f.diskName, imageHeadSize)
	database, suffix := cutLogSuffix(at)
	if suffix != "" && isHotLog(head) {
		f.reader.addClue(Clue{Path: database, Changed: fsm.TornSQLite})
	} else if kind := tornKindOf(f.diskName, f.size, head); kind != "" {
		f.reader.addClue(Clue{Path: at, Changed: kind})
	}
}

// completeNeeds adds the needs of an unchanged image, which older versions have not stored.
func (f *fileNode) completeNeeds(a *attributes.Attributes) {
	if a.Needs != nil || !strings.HasSuffix(f.diskName, ".qcow2") {
		return
	}

	f.limiter().acquire()
	defer f.limiter().release()

	if fd, err := f.openFD(unix.O_NONBLOCK); err == nil {
		a.Needs = f.noteContent(fd)
		_ = unix.Close(fd) // it was only read from
	}
}

// headOf returns the first bytes of a file in the directory of the entry, or "" if it can't be read.
func (n *diskNode) headOf(name string, length int) string {
	fd, err := openBelow(int(n.fd.Fd()), name, unix.O_RDONLY|unix.O_NONBLOCK)
	if err != nil {
		return ""
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	return readAt(fd, 0, length)
}

// readAt returns up to length bytes of an open file.
func readAt(fd int, offset int64, length int) string {
	buf := make([]byte, length)
	for {
		if n, err := unix.Pread(fd, buf, offset); !errors.Is(err, unix.EINTR) {
			return string(buf[:max(n, 0)])
		}
	}
}
