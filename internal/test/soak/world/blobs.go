package world

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// headerBytes is the size of the header that the file of a blob begins with.
const headerBytes = 64

// Blob names a blob of a repository or of one of its volumes.
type Blob struct{ Namespace, Name string }

// Blobs returns what a storage really has and can read.
func (m *Machine) Blobs() (map[Blob][]byte, error) {
	if !m.InBucket {
		return m.readBlobs("blobs", "*/*/*")
	}

	all := make(map[Blob][]byte)
	for key, data := range m.world.Bucket.Objects() {
		if parts := strings.Split(key, "/"); parts[0] == "blobs" {
			all[Blob{parts[1], parts[2]}] = data
		}
	}

	return all, nil
}

// Quarantined returns the damaged blobs that a storage has put aside.
func (m *Machine) Quarantined() (map[Blob][]byte, error) { return m.readBlobs("quarantine", "*/*") }

// Trash returns the deleted blobs that a disk still keeps. Those of a bucket are among its [Machine.Blobs].
func (m *Machine) Trash() (map[Blob][]byte, error) { return m.readBlobs("trash", "*/*") }

func (m *Machine) readBlobs(folder, pattern string) (map[Blob][]byte, error) {
	all, dir := make(map[Blob][]byte), os.DirFS(filepath.Join(m.direct, folder))
	paths, err := fs.Glob(dir, pattern)
	for _, path := range paths {
		info, err := fs.Stat(dir, path)
		isSame := func(other os.FileInfo) bool { return os.SameFile(info, other) }
		if err == nil && (info.IsDir() || slices.ContainsFunc(m.unreadable, isSame)) {
			continue
		}

		var data []byte
		if err == nil {
			data, err = m.readMedium(filepath.Join(m.direct, folder, path), info)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}

		namespace, _, _ := strings.Cut(path, "/")
		name, _, _ := strings.Cut(filepath.Base(path), "~")
		all[Blob{namespace, name}] = data[min(len(data), headerBytes):]
	}

	return all, err
}

func (m *Machine) file(b Blob) (string, error) {
	paths, err := filepath.Glob(filepath.Join(m.direct, "blobs", b.Namespace, "*", b.Name))
	if len(paths) == 0 {
		return "", errors.Join(err, fs.ErrNotExist)
	}

	return paths[0], nil
}

// Damage changes the content of a blob behind the back of its storage, or removes it if data is nil.
func (m *Machine) Damage(b Blob, data []byte) error {
	if m.InBucket {
		m.world.Bucket.Damage("blobs/"+b.Namespace+"/"+b.Name, data)
		return nil
	}

	path, err := m.file(b)
	if err != nil {
		return err
	}
	if data == nil {
		return os.Remove(path)
	}

	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = file.WriteAt(data, headerBytes)
	return errors.Join(err, file.Truncate(int64(headerBytes+len(data))), file.Close())
}

// BreakSector makes a storage's reads of the present file of a blob fail for good, also under another name.
// The error is EIO, or EPERM before Linux 6.14.
func (m *Machine) BreakSector(b Blob, inHeader bool) error {
	const ioError = unix.FAN_DENY | uint32(unix.EIO)<<24

	path, failure := m.file(b)
	info, err := os.Stat(path)
	if err != nil {
		return errors.Join(failure, err)
	}

	fanotify, err := unix.FanotifyInit(unix.FAN_CLASS_PRE_CONTENT|unix.FAN_CLOEXEC|unix.FAN_NONBLOCK, unix.O_CLOEXEC)
	if err != nil {
		return err
	}

	// The kernel doesn't tell the offset, but the first read after an opening is that of the header.
	atHeader := false
	answerEvents(fanotify, func(o opening) uint32 {
		opens := o.Mask&unix.FAN_OPEN_PERM != 0
		works := opens || atHeader && !inHeader || !m.hasProcess(o.Pid)
		if atHeader = opens; works {
			return unix.FAN_ALLOW
		}
		return ioError
	})

	m.unreadable = append(m.unreadable, info)
	return unix.FanotifyMark(fanotify, unix.FAN_MARK_ADD, unix.FAN_OPEN_PERM|unix.FAN_ACCESS_PERM, unix.AT_FDCWD, path)
}

// Litter puts a foreign file, whose name may include a folder, into each folder of a storage above a blob.
func (m *Machine) Litter(b Blob, name string) error {
	path, err := m.file(b)
	for err == nil && path != m.direct {
		path = filepath.Dir(path)
		stray := filepath.Join(path, name)
		err = errors.Join(os.MkdirAll(filepath.Dir(stray), 0o700), os.WriteFile(stray, []byte("no blob"), 0o600))
	}

	return err
}
