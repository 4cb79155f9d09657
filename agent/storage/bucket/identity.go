package bucket

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// The object "store" in the bucket gives the data below the prefix an id, and names its cluster. The index
// remembers that id and the bucket's address, so that a changed configuration can't make the node use other
// data by mistake.

const (
	// storeKey is the S3 key of the object that identifies the store.
	storeKey     = "store"
	maxStoreSize = 4 << 10
	// formatVersion is the version of the layout of the bucket.
	formatVersion = 1
)

// storeObject is the content of the object that identifies the store.
type storeObject struct {
	Format  int    `json:"format"`
	ID      string `json:"id"`
	Cluster string `json:"cluster"`
}

// identity says which store an index belongs to, and where it was found.
type identity struct {
	storeObject
	Endpoint string `json:"endpoint"`
	Bucket   string `json:"bucket"`
	Prefix   string `json:"prefix"`
}

func (i identity) String() string { return i.Endpoint + "/" + i.Bucket + "/" + i.Prefix }

var (
	errNoStore      = errors.New("the bucket has no store")
	errInvalidStore = errors.New(`the object "store" was not written by bcm`)
)

// connect checks the bucket, and finds or creates the store in it.
func (s *Store) connect(ctx context.Context) error {
	known, location := s.identity, s.client.Location()
	here := identity{
		storeObject: known.storeObject,
		Endpoint:    location.Endpoint,
		Bucket:      location.Name,
		Prefix:      location.Prefix,
	}

	if known.ID != "" {
		if known.Bucket != here.Bucket || known.Prefix != here.Prefix {
			return s.otherStoreError(here)
		}
		if err := s.checkStore(known.storeObject); err != nil {
			return fmt.Errorf("storage: %s: %w", here, err)
		}
	}

	result := s.check(ctx, s.opt.S3.Patience)
	if known == here {
		s.logCheck(result, nil)
		return nil
	}

	var err error
	if here.storeObject, err = s.findStore(ctx, result); err != nil {
		return fmt.Errorf("storage: %s: %w", here, err)
	}
	if known.ID != "" && known.ID != here.ID {
		return s.otherStoreError(here)
	}

	s.logCheck(result, nil)
	for _, note := range result.Notes {
		s.log.Info("note about the bucket", "note", note)
	}

	s.identity, s.moved = here, known.ID != ""
	if err := s.markDir(); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	return s.index.SetValue(identityValue, here)
}

func (s *Store) otherStoreError(here identity) error {
	return fmt.Errorf("storage: the backups of this node are in %s, but storage.bucket names %s. Correct the "+
		"configuration; to move to another bucket, add a new storage node with it and run: bcm storage drain %s. "+
		"Nothing was changed", s.identity, here, advice.Quote(s.opt.Node))
}

// findStore returns the store in the bucket. If there is none, it creates one, unless the check has failed. If
// the index already belongs to a store, it creates none and returns the zero value.
func (s *Store) findStore(ctx context.Context, result check.Result) (storeObject, error) {
	if result.Has(check.Unavailable) {
		return storeObject{}, &backend.UnavailableError{Cause: result.Err()}
	}
	if !result.Readable() {
		return storeObject{}, result.Err()
	}

	ctx = s.requestContext(ctx, "")
	found, err := s.readStore(ctx)

	switch {
	case errors.Is(err, errNoStore) && s.identity.ID != "":
		return storeObject{}, nil
	case err != nil && result.Err() != nil:
		return storeObject{}, result.Err()
	case errors.Is(err, errNoStore):
		created := storeObject{Format: formatVersion, ID: strings.ToLower(rand.Text()), Cluster: s.opt.Cluster}
		if found, err = s.writeStore(ctx, created); found == created {
			s.log.Info("created a store in the bucket", "store", found.ID)
		}
	}

	if err != nil {
		return storeObject{}, err
	}

	return found, s.checkStore(found)
}

// checkStore returns an error if this node must not use a store.
func (s *Store) checkStore(found storeObject) error {
	if found.Format > formatVersion {
		return fmt.Errorf("the store was written by a newer version of bcm (version %d, this program supports "+
			"up to %d); install that version of bcm. Nothing was changed", found.Format, formatVersion)
	}
	if found.Cluster != s.opt.Cluster {
		return fmt.Errorf("the data belongs to the cluster %.64q, and this node to %q. Use another prefix or "+
			"bucket, or recover that cluster with: bcm manager recover. Nothing was changed",
			found.Cluster, s.opt.Cluster)
	}

	return nil
}

// readStore reads the oldest version of the store's object: anybody who may write can add newer ones.
func (s *Store) readStore(ctx context.Context) (found storeObject, err error) {
	version, err := s.oldestVersion(ctx, storeKey)
	if err != nil {
		return found, err
	}

	data, _, err := s.client.ReadAll(ctx, storeKey, version, maxStoreSize)
	switch {
	case errors.Is(err, s3.ErrMissing):
		return found, cmp.Or(s.client.ConfirmMissing(ctx, storeKey), errNoStore)
	case err != nil && !errors.Is(err, s3.ErrTooLarge):
		return found, err
	case json.Unmarshal(data, &found) != nil || found.Format < 1 || found.ID == "":
		return storeObject{}, fmt.Errorf("%w; use another prefix", errInvalidStore)
	}

	return found, nil
}

// oldestVersion returns the id of the oldest version of an object. It is empty if the bucket shows
// no versions of it.
func (s *Store) oldestVersion(ctx context.Context, key string) (oldest string, err error) {
	if !s.client.Capabilities().Versions {
		return "", nil
	}

	for object, err := range s.client.ListVersions(ctx, key) {
		if err != nil {
			return "", err
		}
		if object.Key != key {
			break
		}

		if !object.DeleteMarker {
			oldest = object.VersionID
		}
	}

	return oldest, nil
}

// writeStore writes the store's object and reads it back, because another node may have written its own first.
func (s *Store) writeStore(ctx context.Context, object storeObject) (storeObject, error) {
	data, err := json.Marshal(object)
	if err != nil {
		return storeObject{}, err
	}

	upload := s3.NewUpload(storeKey, data)
	upload.IfAbsent, upload.Lock = s.identity.ID == "", s.newLock()

	_, err = s.client.Put(ctx, upload)
	if err != nil && !errors.Is(err, s3.ErrExists) {
		return storeObject{}, err
	}

	return s.readStore(ctx)
}

// verifyStore makes sure that the bucket still has the store of the index. It restores the store's
// object if somebody has destroyed it.
func (s *Store) verifyStore(ctx context.Context) error {
	found, err := s.readStore(ctx)
	if errors.Is(err, errNoStore) || errors.Is(err, errInvalidStore) {
		s.tampered(storeKey, "was deleted or overwritten")
		found, err = s.writeStore(ctx, s.identity.storeObject)
	}

	switch {
	case err != nil:
		return err
	case found.ID != s.identity.ID:
		return errors.New("it now has another store than the one that this node has used. " +
			"Replace the node by an empty one to use that store")
	default:
		return s.checkStore(found)
	}
}

// newLock returns the object lock for an object that is stored now.
func (s *Store) newLock() s3.Lock {
	if s.opt.Lock == fsm.NoLock {
		return s3.Lock{}
	}

	// Servers keep whole seconds.
	return s3.Lock{Mode: s.opt.Lock, Until: s.client.Now().Add(s.opt.LockFor + time.Second - 1).Truncate(time.Second)}
}
