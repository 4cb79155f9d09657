package recovery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/agent/statecopy"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/pki/kit"
)

// A person waits for the command. The first request gives up early, because its failure is
// usually a mistake in the configuration.
var (
	listPatience     = s3.Patience{RetryFor: 4 * time.Second, Stall: 5 * time.Second}
	downloadPatience = s3.Patience{RetryFor: time.Minute}
)

// maxWarnings is the number of skipped copies that are reported one by one.
const maxWarnings = 10

// copiesPrefix begins the keys of all copies of the state in a bucket.
var copiesPrefix = index.Object{Namespace: fsm.StateNamespace}.Key()

// bucketSearch finds the newest intact copy of the state in a bucket. It only lists and reads.
//
// Anybody with the bucket's keys can add objects, versions and delete markers. So the search
// considers every version, and nothing that it finds in one of them can end it.
type bucketSearch struct {
	client   *s3.Client
	asOf     time.Time // zero for the newest copy
	unlock   unlocker
	warnings io.Writer

	skipped []error
}

// newestCopy opens the newest copy that is intact and that the passphrase opens.
func (s *bucketSearch) newestCopy(ctx context.Context) (*openedKit, error) {
	versions, err := s.list(s3.WithPatience(ctx, listPatience))
	if err != nil {
		return nil, fmt.Errorf("bucket %s: %w", s.client.Location(), err)
	}
	if len(versions) == 0 {
		return nil, fmt.Errorf("bucket %s has no copy of the cluster's state%s: check name and prefix in the "+
			"storage's configuration, or give a recovery kit with --kit FILE",
			s.client.Location(), describeAsOf(s.asOf))
	}

	ctx = s3.WithPatience(ctx, downloadPatience)
	for _, version := range versions {
		k, err := s.open(ctx, version)
		if isDamage(err) {
			k, err = s.open(ctx, version) // some providers damage single downloads
		}

		switch {
		case err == nil:
			s.warnOfRest()
			return k, nil
		case !concernsOneCopy(err):
			return nil, err
		}

		s.skip(err)
	}

	return nil, s.failure()
}

// list returns the versions of all copies, with the newest copy first.
func (s *bucketSearch) list(ctx context.Context) ([]s3.Object, error) {
	versions, err := s.collect(s.client.ListAllVersions(ctx, copiesPrefix))
	denied := errors.Is(err, s3.ErrDenied)
	if denied || errors.Is(err, s3.ErrUnsupported) {
		versions, err = s.collect(s.client.List(ctx, copiesPrefix))
	}

	if denied && err == nil {
		fmt.Fprintln(s.warnings,
			"WARNING: the keys lack the right s3:ListBucketVersions, so hidden copies are not found")
	}

	slices.SortFunc(versions, func(a, b s3.Object) int {
		// The storage writes each name once, so the oldest version is its own.
		return cmp.Or(cmp.Compare(sortName(b), sortName(a)), a.Modified.Compare(b.Modified))
	})

	return versions, err
}

// collect returns the entries of a listing that may be copies.
func (s *bucketSearch) collect(listing iter.Seq2[s3.Object, error]) (versions []s3.Object, err error) {
	for object, err := range listing {
		if err != nil {
			return nil, err
		}

		// The bucket's time counts for --as-of, because nobody can forge it.
		_, isCopy := statecopy.CreationTime(strings.TrimPrefix(object.Key, copiesPrefix))
		if isCopy && !object.DeleteMarker && !isAfter(object.Modified, s.asOf) {
			versions = append(versions, object)
		}
	}

	return versions, nil
}

// open downloads and verifies one version. The download ends at the first damaged part, so a huge
// forged object costs neither time nor memory.
func (s *bucketSearch) open(ctx context.Context, version s3.Object) (*openedKit, error) {
	body, _, err := s.client.Get(ctx, version.Key, version.VersionID, 0, s3.ToEnd)
	if err != nil {
		return nil, err
	}

	name := strings.TrimPrefix(version.Key, copiesPrefix)
	download := &recordingReader{ReadCloser: body}
	contents, err := verifyKit(name, download, s.unlock)

	switch {
	case download.err != nil:
		return nil, download.err
	case err != nil:
		return nil, err
	case statecopy.Name(contents.CreatedAt, contents.Index) != name:
		return nil, fmt.Errorf("%s: %w", name, errRenamed)
	}

	return readKit(name, io.NopCloser(&download.data), s.unlock)
}

// errRenamed says that a genuine copy was stored again under another name, which would make an old
// state seem new.
var errRenamed = errors.New("this is a copy from another time than its name says")

// concernsOneCopy reports whether another copy may be usable after an error.
func concernsOneCopy(err error) bool {
	if _, fromBucket := errors.AsType[*s3.Error](err); fromBucket {
		return !errors.Is(err, s3.ErrUnavailable)
	}

	return isDamage(err) ||
		errors.Is(err, errRenamed) ||
		errors.Is(err, kit.ErrPassphrase) ||
		errors.Is(err, kit.ErrNewer)
}

// skip records why a copy can't be used.
func (s *bucketSearch) skip(err error) {
	s.skipped = append(s.skipped, err)
	if len(s.skipped) <= maxWarnings {
		warnOfSkippedCopy(s.warnings, err)
	}
}

// warnOfRest reports how many copies were skipped without a warning.
func (s *bucketSearch) warnOfRest() {
	if rest := len(s.skipped) - maxWarnings; rest > 0 {
		fmt.Fprintf(s.warnings, "WARNING: skipped %d more\n", rest)
	}
}

// failure explains why none of the copies could be used.
func (s *bucketSearch) failure() error {
	if errors.Is(errors.Join(s.skipped...), kit.ErrPassphrase) {
		return fmt.Errorf("%w: it opens no copy of the state in bucket %s", kit.ErrPassphrase, s.client.Location())
	}

	return fmt.Errorf("no copy of the state in bucket %s can be used; try another storage or a recovery kit. "+
		"The newest one: %w", s.client.Location(), s.skipped[0])
}

// recordingReader keeps the bytes that were read, and the error of the transfer, which a reader of
// kits would report as damage.
type recordingReader struct {
	io.ReadCloser
	data bytes.Buffer
	err  error
}

// Read implements [io.Reader].
func (d *recordingReader) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	d.data.Write(p[:n])

	if err != nil && !errors.Is(err, io.EOF) {
		d.err = err
	}

	return n, err
}

// sortName returns the name by which a copy is sorted. If a clock that was ahead has named it, the
// bucket's time counts.
func sortName(copied s3.Object) string {
	name := strings.TrimPrefix(copied.Key, copiesPrefix)
	if at, _ := statecopy.CreationTime(name); at.Sub(copied.Modified) > fsm.MaxClockSkew {
		return statecopy.Name(copied.Modified, 0)
	}
	return name
}
