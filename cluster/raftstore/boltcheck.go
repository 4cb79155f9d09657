package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"runtime/debug"
	"slices"

	"go.etcd.io/bbolt"
)

// The buckets of raft-boltdb.
const (
	logBucket  = "logs"
	voteBucket = "conf"
)

// boltFile describes a file of raft-boltdb.
type boltFile struct {
	size, used int64 // bytes of the file, and of its keys and values
	pageSize   int64
	logRoot    int64 // the top page of the log; 0 if the log is too short to have pages of its own

	// lastGap is the last missing index in the log, or 0. The first version of the program left gaps when it
	// installed snapshots.
	lastGap uint64
}

// inspectBolt visits each page of a file. If bbolt met a damaged one while it opens the file for writing, it would
// panic in a goroutine of its own, and end the program without advice.
func inspectBolt(path string) (file boltFile, err error) {
	defer RecoverAsDamage(&err, path)
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // the file is mapped, and may end too early

	info, err := os.Stat(path)
	if err != nil {
		return file, err
	}
	if file.size = info.Size(); file.size == 0 {
		return file, fmt.Errorf("%w: %s is empty", ErrDamaged, path)
	}

	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: fileLockTimeout, ReadOnly: true})
	if err != nil {
		return file, openError(path, err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	file.pageSize = int64(db.Info().PageSize)
	if err := db.View(file.readBuckets); err != nil {
		return file, openError(path, err)
	}

	return file, file.checkLastPages(path)
}

func (f *boltFile) readBuckets(tx *bbolt.Tx) error {
	if tx.Size() > f.size {
		return fmt.Errorf("it has %d bytes instead of %d", f.size, tx.Size())
	}

	var previous uint64
	findGap := func(key []byte) error {
		index := binary.BigEndian.Uint64(key)
		if previous > 0 && index != previous+1 {
			f.lastGap = index - 1
		}
		previous = index

		return nil
	}

	return errors.Join(f.readBucket(tx, logBucket, findGap), f.readBucket(tx, voteBucket, checkVoteKey))
}

// checkVoteKey refuses a key that nobody writes. With a damaged key, raft would forget its term or its vote.
func checkVoteKey(key []byte) error {
	known := []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand", appliedKey, highWaterKey}
	if !slices.Contains(known, string(key)) {
		return fmt.Errorf("it has the unknown key %q", key)
	}

	return nil
}

// readBucket visits the keys of a bucket, and checks that they are in order and can be looked up.
func (f *boltFile) readBucket(tx *bbolt.Tx, name string, visit func(key []byte) error) error {
	bucket := tx.Bucket([]byte(name))
	if bucket == nil {
		return fmt.Errorf("its bucket %q is missing", name)
	}

	if name == logBucket {
		f.logRoot = int64(bucket.Root())
	}

	var previous []byte
	return bucket.ForEach(func(key, value []byte) error {
		if bytes.Compare(previous, key) >= 0 || bucket.Get(key) == nil {
			return fmt.Errorf("the keys of its bucket %q are out of order", name)
		}

		previous = key
		f.used += int64(len(key) + len(value))

		return visit(key)
	})
}

// checkLastPages compares the number of elements with the layout, in the pages that lead to the last entry. A lower
// number would silently cut off the newest entries, which the high-water mark doesn't cover yet.
func (f *boltFile) checkLastPages(path string) error {
	const header, element, branchFlag = 16, 16, 1

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	for id := f.logRoot; id != 0; {
		page := make([]byte, header+element)
		if _, err := file.ReadAt(page, id*f.pageSize); err != nil {
			return err
		}

		isBranch := binary.NativeEndian.Uint16(page[8:])&branchFlag != 0
		count := int64(binary.NativeEndian.Uint16(page[10:]))

		keyOffset := page[header+4:] // of the first element; the keys follow the last one
		if isBranch {
			keyOffset = page[header:]
		}
		if int64(binary.NativeEndian.Uint32(keyOffset)) != count*element {
			return fmt.Errorf("%w: page %d of %s has a wrong number of entries", ErrDamaged, id, path)
		}
		if !isBranch {
			break
		}

		lastChild := make([]byte, 8) // it ends the last element
		if _, err := file.ReadAt(lastChild, id*f.pageSize+header+count*element-8); err != nil {
			return err
		}

		id = int64(binary.NativeEndian.Uint64(lastChild))
	}

	return nil
}

// checkMetaPages refuses a file in which one of the first two pages is damaged. They describe the last two writes.
// bbolt would silently use the other one, and so forget an entry or a vote that it has confirmed.
func (f *boltFile) checkMetaPages(path string) error {
	const pageHeader, fields, checksum = 16, 56, 8 // bytes

	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	for page := range int64(2) {
		meta := make([]byte, fields+checksum)
		if _, err := file.ReadAt(meta, page*f.pageSize+pageHeader); err != nil {
			return err
		}

		sum := fnv.New64a()
		sum.Write(meta[:fields])
		if sum.Sum64() != binary.NativeEndian.Uint64(meta[fields:]) {
			return fmt.Errorf("%w: page %d of %s has a wrong checksum", ErrDamaged, page, path)
		}
	}

	return nil
}
