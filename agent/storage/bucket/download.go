package bucket

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// maxDownloads is how often a blob must arrive with the same wrong content to count as damaged. A single bad
// download may be the fault of a proxy, or of one disk at the provider.
const maxDownloads = 4

var errDamaged = errors.New("the content does not match the checksum")

// download returns a whole blob as a file in the cache. Concurrent calls share one transfer, which continues
// in the background if deadline ends first. A blob that is missing or damaged counts as lost afterwards.
func (s *Store) download(deadline context.Context, o index.Object) (*cachedFile, error) {
	since := blob.MediumSince(deadline)
	for {
		finished := make(chan error, 1)
		s.startTransfer(func() {
			_, err, _ := s.downloads.Do(versionKey(o), func() (any, error) { return nil, s.fetchOrLose(o, since) })
			finished <- err
		})

		select {
		case err := <-finished:
			if err != nil {
				return nil, err
			}
		case <-deadline.Done():
			return nil, deadline.Err()
		}

		if file := s.cache.Get(o, since); file != nil { // nil if other blobs have already evicted it
			return file, nil
		}
	}
}

// versionKey identifies an object.
func versionKey(o index.Object) string { return o.Key() + "?" + o.Version }

// fetchOrLose brings a blob into the cache, or records that the bucket no longer has it intact.
func (s *Store) fetchOrLose(o index.Object, since time.Time) error {
	if file := s.cache.Get(o, since); file != nil {
		return file.Close()
	}

	ctx := s.requestContext(s.lifetime, o.Namespace)
	err := s.fetchVerified(ctx, o)

	why := index.Missing
	switch {
	case errors.Is(err, errDamaged):
		why = err.Error()
	case s.worker.IsUnreadable(ctx, o, err):
		why = index.Unreadable
	case !errors.Is(err, s3.ErrMissing):
		return err
	}

	// In a bucket without versions, an upload may have replaced the blob during the download. That is no loss,
	// so wait for such an upload and read the index again.
	unlock, err := s.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		return err
	}

	latest, found, err := s.index.Find(o.Namespace, o.Name, o.Version)
	unlock()

	switch {
	case err != nil:
		return err
	case found && latest.Sum != o.Sum:
		return s.tryAgain("%s was replaced during the download", o.Key())
	}

	if err := s.worker.MarkLost(ctx, o, why); err != nil {
		return err
	}

	return missingError(o.Name)
}

// fetchVerified downloads a blob into the cache, and tries again if it doesn't match its checksum.
func (s *Store) fetchVerified(ctx context.Context, o index.Object) error {
	wrongSums := map[[32]byte]bool{}
	for range maxDownloads {
		sum, err := s.fetchOnce(ctx, o)
		if err != nil || sum == o.Sum {
			return err
		}

		s.log.Warn("a download does not match its checksum", "namespace", o.Namespace, "blob", o.Name)
		wrongSums[sum] = true
	}

	if len(wrongSums) > 1 {
		return s.tryAgain("%s arrives with other bytes each time; check the proxies and the network", o.Key())
	}

	return errDamaged
}

// fetchOnce downloads a blob, moves it into the cache if it is intact, and returns its SHA-256.
func (s *Store) fetchOnce(ctx context.Context, o index.Object) (sum [32]byte, err error) {
	file, err := os.CreateTemp(s.tmpDir(), "get-")
	if err != nil {
		return sum, err
	}
	defer s.removeTemporary(file)

	body, found, err := s.client.Get(ctx, o.Key(), s.versionID(o), 0, s3.ToEnd)
	if err != nil {
		return sum, err
	}
	defer body.Close()

	if found.Size != o.Size {
		return sum, nil
	}

	hash := sha256.New()
	if _, err := io.CopyBuffer(io.MultiWriter(file, hash), body, make([]byte, minBlockSize)); err != nil {
		return sum, err
	}

	if sum = [32]byte(hash.Sum(nil)); sum != o.Sum {
		return sum, nil
	}

	return sum, s.cache.Add(file.Name(), o.Sum, o.Size, download{object: versionKey(o), at: time.Now()})
}
