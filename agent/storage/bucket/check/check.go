package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// Folder is the folder below the prefix that holds the check's objects.
const Folder = "check/"

// maxSkew is the greatest accepted difference between the clocks of host and bucket. At 15 minutes, all
// requests would fail.
const maxSkew = 5 * time.Minute

// Options say what the storage needs from the bucket.
type Options struct {
	Lock    fsm.LockMode
	LockFor time.Duration

	// TryLargeUpload makes the check store an object of the largest size, which a proxy may refuse.
	TryLargeUpload bool

	// Patience has the timeouts of all requests. If it is zero, a dead or silent endpoint fails the check
	// within ten seconds.
	Patience s3.Patience
}

var (
	timeoutsOfFirstRequest  = s3.Patience{RetryFor: 2 * time.Second, Stall: 3500 * time.Millisecond}
	timeoutsOfLaterRequests = s3.Patience{RetryFor: 5 * time.Second, Stall: 4 * time.Second}
)

// Run checks the client's bucket and gives the client the capabilities of the result. It stores nothing if the
// address, the access keys, the clock or the bucket's settings are wrong, or if the client is read-only.
func Run(ctx context.Context, client *s3.Client, options Options) Result {
	c := &checker{
		client:  client.WithCapabilities(fsm.BucketCapabilities{}),
		options: options,
		result:  Result{At: time.Now(), Capabilities: client.Capabilities()},
	}

	c.run(ctx)
	client.SetCapabilities(c.result.Capabilities)

	return c.result
}

// checker is the state of one check.
type checker struct {
	client  *s3.Client // uses no optional features
	options Options
	result  Result

	leftovers  []s3.Object // test objects of earlier checks
	listDenied error       // set if the access keys may list objects, but not versions
}

func (c *checker) run(ctx context.Context) {
	var err error

	firstRequest := s3.WithPatience(ctx, cmp.Or(c.options.Patience, timeoutsOfFirstRequest))

	c.leftovers, err = firstEntries(c.client.List(firstRequest, Folder))
	if err != nil {
		c.failed(err, Unusable, "list the objects", "s3:ListBucket")
		return
	}

	ctx = s3.WithPatience(ctx, cmp.Or(c.options.Patience, timeoutsOfLaterRequests))

	c.checkClock()

	if c.client.ReadOnly() {
		c.listLeftovers(ctx)
		c.note("read_only is set: the storage only serves restores, and neither stores data nor renews locks")

		return
	}

	for _, step := range []func(context.Context){c.listLeftovers, c.checkLockSettings, c.checkLifecycle} {
		if c.result.Readable() {
			step(ctx)
		}
	}

	if len(c.result.Problems) == 0 {
		c.probe(ctx)
	}

	c.describeLock()
}

func (c *checker) checkClock() {
	if skew := c.client.Skew(); skew.Abs() > maxSkew {
		c.problem(Unsafe, "%s", clockProblem(skew))
	}
}

func (c *checker) listLeftovers(ctx context.Context) {
	versioned := c.client.WithCapabilities(fsm.BucketCapabilities{Versions: true})
	versions, err := firstEntries(versioned.ListVersions(ctx, Folder))
	if errors.Is(err, s3.ErrUnsupported) { // one such answer may have come from a proxy
		versions, err = firstEntries(versioned.ListVersions(ctx, Folder))
	}

	switch {
	case errors.Is(err, s3.ErrUnsupported) && !c.result.Capabilities.Versions:
		c.client.IgnoreVersionIDs()
	case errors.Is(err, s3.ErrUnsupported):
	case errors.Is(err, s3.ErrDenied): // only a problem if the bucket has versions
		c.listDenied = err
	case err != nil:
		c.failed(err, Unusable, "list the versions of objects", "s3:ListBucketVersions")
	default:
		c.leftovers = versions
	}

	// Assume versions until a test object shows whether the bucket has them. Listing versions does no
	// harm in a bucket without them, and finds the blobs that delete markers hide.
	if err == nil && c.result.Capabilities == (fsm.BucketCapabilities{}) {
		c.result.Capabilities.Versions = true
	}
}

// maxLeftovers limits the work of one check.
const maxLeftovers = 50

func firstEntries(listing iter.Seq2[s3.Object, error]) ([]s3.Object, error) {
	var objects []s3.Object

	for object, err := range listing {
		if err != nil {
			return nil, err
		}

		objects = append(objects, object)
		if len(objects) == maxLeftovers {
			break
		}
	}

	return objects, nil
}

func (c *checker) problem(kind Kind, format string, args ...any) {
	problem := Problem{Kind: kind, Text: fmt.Sprintf(format, args...)}
	if !slices.Contains(c.result.Problems, problem) {
		c.result.Problems = append(c.result.Problems, problem)
	}
}

func (c *checker) note(format string, args ...any) {
	c.result.Notes = append(c.result.Notes, fmt.Sprintf(format, args...))
}
