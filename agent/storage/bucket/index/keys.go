package index

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/agent/storage/blob"
)

// An object has two keys: its S3 key in the bucket, and its key in the tables of the index file. Both are
// built and parsed here, as is the user metadata that is stored with the object.

// BlobsPrefix begins the keys of all blobs in the bucket, below the configured prefix.
const BlobsPrefix = "blobs/"

// Names of an object's user metadata.
const (
	metadataCreated = "Bcm-Created" // nanoseconds since 1970
	metadataSum     = "Bcm-Sha256"  // hexadecimal
)

// Key returns the key of the object in the bucket, below the configured prefix.
func (o Object) Key() string { return BlobsPrefix + o.Namespace + "/" + o.Name }

// ParseKey is the inverse of [Object.Key]. It returns false for a key that no blob can have.
func ParseKey(key string) (ns, name string, ok bool) {
	rest, isBlob := strings.CutPrefix(key, BlobsPrefix)
	ns, name, _ = strings.Cut(rest, "/")
	if !isBlob || blob.CheckNamespace(ns) != nil || blob.CheckName(name) != nil {
		return "", "", false
	}

	return ns, name, true
}

// Metadata returns the user metadata to store with the object in the bucket.
func (o Object) Metadata() map[string]string {
	return map[string]string{
		metadataCreated: strconv.FormatInt(o.Created.UnixNano(), 10),
		metadataSum:     hex.EncodeToString(o.Sum[:]),
	}
}

// ParseMetadata is the inverse of [Object.Metadata]. It ignores the letter case of names, which
// servers change. It returns false if a value is missing or invalid.
func ParseMetadata(metadata map[string]string) (created time.Time, sum [32]byte, ok bool) {
	var hasTime, hasSum bool
	for name, value := range metadata {
		switch {
		case strings.EqualFold(name, metadataCreated):
			nanos, err := strconv.ParseInt(value, 10, 64)
			created, hasTime = time.Unix(0, nanos), err == nil
		case strings.EqualFold(name, metadataSum):
			decoded, err := hex.DecodeString(value)
			hasSum = err == nil && len(decoded) == len(sum)
			copy(sum[:], decoded)
		}
	}

	return created, sum, hasTime && hasSum
}

// check returns an error if the object can't be stored in the index.
func (o Object) check() error {
	if o.Size < 0 || strings.ContainsRune(o.Version, 0) {
		return fmt.Errorf("%w: %s has size %d and version %q", blob.ErrInvalid, o.Key(), o.Size, o.Version)
	}

	return errors.Join(blob.CheckNamespace(o.Namespace), blob.CheckName(o.Name))
}

// tableKey returns the object's key in the index.
func (o Object) tableKey() []byte { return []byte(o.Namespace + "/" + o.Name + "\x00" + o.Version) }

func parseTableKey(key []byte) (Object, bool) {
	path, version, hasVersion := strings.Cut(string(key), "\x00")
	ns, name, hasName := strings.Cut(path, "/")

	return Object{Namespace: ns, Name: name, Version: version}, hasVersion && hasName
}

// endLength is the number of bytes at the start of each key in the table "ends". They hold the end of the
// object lock.
const endLength = 8

func encodeEnd(end time.Time) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(max(0, toNanos(end))))
}

func decodeEnd(key []byte) time.Time { return fromNanos(int64(binary.BigEndian.Uint64(key))) }
