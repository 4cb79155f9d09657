package disk

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// reasonMissing is the reason of a lost blob that has no file.
const reasonMissing = "missing"

// maxSizeChecks is the number of files in a directory up to which a listing looks at each one. Of
// more packs it reads only the names, because a cold disk would need minutes for all inodes.
const maxSizeChecks = 32

// noFile stands for the size of a file that doesn't exist.
const noFile = -1

// shards is the number of folders of a namespace.
const shards = 256

const indexPrefix = "x"

// metadataPrefixes are those of descriptions, indexes, and packs with directories and manifests. Backups don't read
// these from the storage, and would not notice that nobody can.
var metadataPrefixes = []string{blob.DescriptionPrefix, indexPrefix, "q"}

func isMetadata(name string) bool {
	return slices.ContainsFunc(metadataPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// expectedFile is the file that a blob should have.
type expectedFile struct {
	name string
	size int64
}

// changeTimes says when the files of some blobs last changed. No program can set that time.
type changeTimes map[string]unix.Timespec

// compareFiles notices the blobs whose files have vanished, changed their size or come back. It returns the change
// times of the metadata that it has looked at.
func (s *Store) compareFiles(ns, prefix string) (changeTimes, error) {
	metadata := changeTimes{}
	for shard, expected := range s.expectedFiles(ns, prefix) {
		if len(expected) == 0 {
			continue
		}

		for _, name := range differingFiles(s.shardDir(ns, byte(shard)), expected, metadata) {
			if err := s.compareFile(ns, name); err != nil {
				return nil, err
			}
		}
	}

	return metadata, nil
}

// differingFiles returns the files of a directory that may not be as expected. It adds the others' change times
// to metadata.
func differingFiles(dir string, expected []expectedFile, metadata changeTimes) (names []string) {
	if len(expected) > maxSizeChecks {
		expected = dropConfirmed(dir, expected)
	}

	// Each run of a frequent task gets here for thousands of files, and whole paths would cost twice as much.
	fd, dirErr := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if dirErr == nil {
		defer func() { _ = unix.Close(fd) }() // it was only read from
	}

	for _, file := range expected {
		var st unix.Stat_t
		err := dirErr
		if err == nil {
			err = unix.Fstatat(fd, file.name, &st, 0)
		}

		isStillMissing := errors.Is(err, os.ErrNotExist) && file.size == noFile
		switch {
		case isStillMissing:
		case err != nil, st.Size != file.size:
			names = append(names, file.name)
		case isMetadata(file.name):
			metadata[file.name] = st.Ctim
		}
	}

	return names
}

// expectedFiles returns the files of the blobs with a prefix, by their folders.
func (s *Store) expectedFiles(ns, prefix string) (all [shards][]expectedFile) {
	add := func(name string, shard byte, size int64) {
		if strings.HasPrefix(name, prefix) {
			all[shard] = append(all[shard], expectedFile{name, size})
		}
	}

	s.mu.RLock()
	defer s.mu.RUnlock()

	if sp := s.namespaces[ns]; sp != nil {
		for name, e := range sp.blobs {
			add(name, e.shard, headerSize+e.size)
		}

		for name, why := range sp.lost {
			if why == reasonMissing {
				add(name, shardOf(name), noFile)
			}
		}
	}

	return all
}

// dropConfirmed leaves out the files that should exist in a directory, and do. Indexes stay, because each backup
// needs them all.
func dropConfirmed(dir string, expected []expectedFile) []expectedFile {
	files, _ := os.ReadDir(dir) // after an error, the caller looks at the remaining files one by one
	exists := make(map[string]bool, len(files))
	for _, file := range files {
		exists[file.Name()] = file.Type().IsRegular()
	}

	return slices.DeleteFunc(expected, func(file expectedFile) bool {
		return exists[file.name] && file.size != noFile && !strings.HasPrefix(file.name, indexPrefix)
	})
}

// compareFile makes a blob lost if its file is missing, incomplete or unreadable, and serves a missing blob again
// if its file is back. It reads only the header.
func (s *Store) compareFile(ns, name string) error {
	lock := s.commitLock(ns, name)
	lock.Lock()
	defer lock.Unlock()

	h, err := s.headerAt(s.path(ns, name))
	why := reasonOf(err)
	_, listed := s.lookup(ns, name)

	if err != nil && why == "" || why == reasonUnreadable && listed {
		if err := s.blameFile(name, err); err != nil {
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	sp := s.namespaces[ns]

	switch {
	case why == "" && sp.lost[name] == reasonMissing:
		sp.add(name, h)
		s.log.Info("lost blob is back", "namespace", ns, "blob", name)
	case why != "" && listed:
		s.setLostLocked(ns, name, why)
	}

	return nil
}

// reasonOf returns why a blob is lost whose header gave this error, "" if the error is no such reason.
func reasonOf(err error) string {
	switch {
	case errors.Is(err, ErrDirGone):
		return ""
	case errors.Is(err, os.ErrNotExist):
		return reasonMissing
	case errors.Is(err, backend.ErrCorrupt):
		return reasonDamagedInPlace
	case isUnreadable(err):
		return reasonUnreadable
	}

	return ""
}

// setLostLocked records that a blob can't be served. The caller holds the store's lock.
func (s *Store) setLostLocked(ns, name, why string) {
	sp := s.namespaces[ns]
	if sp.lost[name] != why && !blob.IsSessionMarker(name) {
		s.log.Error("blob lost", "namespace", ns, "blob", name, "reason", why)
		if why == reasonUnreadable {
			s.ledger.record('!', ns, name)
		}
	}

	sp.setLost(name, why)
}

// setLost makes a blob lost in memory. The caller holds the store's lock.
func (sp *namespace) setLost(name, why string) {
	sp.remove(name)
	sp.removeDamagedFile(name)

	if why == reasonDamagedInPlace {
		sp.damagedFiles++
	}
	if !blob.IsSessionMarker(name) {
		sp.lost[name] = why
	}
}

// readBudget says how many bytes of each kind of metadata a listing reads. Each file counts as at least minCost.
type readBudget struct{ bytes, minCost int64 }

// newestMetadata is the number of files that are read first.
const newestMetadata = 16

var (
	usualBudget  = readBudget{bytes: 8 << 20, minCost: 64 << 10}
	newestBudget = readBudget{bytes: newestMetadata * usualBudget.minCost, minCost: usualBudget.minCost}
	hourlyBudget = readBudget{bytes: usualBudget.bytes, minCost: 4 << 10} // a week of a frequent task
)

// verifyMetadata reads a choice of a namespace's metadata.
func (s *Store) verifyMetadata(ns string, budget readBudget) error {
	for _, prefix := range metadataPrefixes {
		left := budget.bytes
		for _, b := range newestThenRandom(s.entriesOf(ns, prefix)) {
			cost := max(b.size, budget.minCost)
			if cost > left {
				continue
			}

			left -= cost
			if err := s.verify(ns, b.name); err != nil {
				return err
			}
		}
	}

	return nil
}

type namedEntry struct {
	entry
	name string
}

func (s *Store) entriesOf(ns, prefix string) (all []namedEntry) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if sp := s.namespaces[ns]; sp != nil {
		for name, e := range sp.blobs {
			if strings.HasPrefix(name, prefix) {
				all = append(all, namedEntry{e, name})
			}
		}
	}

	return all
}

// newestThenRandom puts the newest blobs first, and the others in a random order.
func newestThenRandom(all []namedEntry) []namedEntry {
	slices.SortFunc(all, func(a, b namedEntry) int { return cmp.Compare(b.created, a.created) })
	rest := all[min(newestMetadata, len(all)):]
	rand.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })

	return all
}

// verify reads a blob, if there is one, and makes it lost if it is damaged.
func (s *Store) verify(ns, name string) error {
	if _, listed := s.lookup(ns, name); !listed {
		return nil
	}

	r, err := s.Get(ns, name)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
		err = errors.Join(err, r.Close())
	}
	if errors.Is(err, blob.ErrMissing) || errors.Is(err, backend.ErrCorrupt) {
		return nil
	}

	return err
}

// blobFile is the content of a blob's file. If it is read from its start to its end and differs from
// its checksum, the blob becomes lost, and the last read fails. It also becomes lost after a read error.
type blobFile struct {
	*io.SectionReader
	file   *os.File
	store  *Store
	key    blobKey
	want   [32]byte
	sum    hash.Hash
	hashed int64 // bytes from the start
}

func (s *Store) newBlobFile(ns, name string, f *os.File, h header) *blobFile {
	return &blobFile{
		SectionReader: io.NewSectionReader(f, headerSize, h.size),
		file:          f,
		store:         s,
		key:           blobKey{ns, name},
		want:          h.sum,
		sum:           sha256.New(),
	}
}

func (b *blobFile) Close() error { return b.file.Close() }

func (b *blobFile) Read(p []byte) (int, error) {
	at, _ := b.Seek(0, io.SeekCurrent) // can't fail
	n, err := b.SectionReader.Read(p)
	if isUnreadable(err) {
		return 0, b.recheck(err)
	}
	if at != b.hashed || n == 0 {
		return n, err
	}

	b.sum.Write(p[:n])
	b.hashed += int64(n)
	if b.hashed < b.Size() || [32]byte(b.sum.Sum(nil)) == b.want {
		return n, err
	}

	return 0, b.recheck(fmt.Errorf("%w: %s does not match its checksum", backend.ErrCorrupt, b.key.name))
}

// recheck scrubs the blob after a failed read, and returns the error for the reader.
func (b *blobFile) recheck(failure error) error {
	sc := &scrubRun{store: b.store, ns: b.key.ns}
	if err := sc.check(context.Background(), b.key.name); err != nil {
		return err
	}
	if sc.unreadable > 0 {
		return fmt.Errorf("%w: %w", backend.ErrCorrupt, failure)
	}

	return failure
}
