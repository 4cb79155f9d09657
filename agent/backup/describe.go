package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// describe stores the description in the order beside the repository of a backup that has a snapshot.
// It adds a failure to the outcome, and returns it.
func (r *Role) describe(ctx context.Context, repo Repo, o fsm.Order, out *fsm.Outcome) *Warning {
	if o.Description == nil || out.Snapshot == "" {
		return nil
	}

	// An agent that is being stopped still finishes this step, or a complete backup would end with a warning.
	run := ctx
	ctx, cancel := context.WithCancel(context.WithoutCancel(run))
	defer cancel()
	defer context.AfterFunc(run, func() { time.AfterFunc(describeGrace, cancel) })()

	c, err := blob.NewClient(repo.HTTP, repo.URLs, repo.Namespace, blob.Options{Log: r.log.With("run", o.ID)})
	if err == nil {
		err = storeDescription(blob.WithFence(ctx, blob.Fence(o.Fence)), c, o.Description)
	}
	if err == nil {
		return nil
	}

	failure := Warning{
		Path:   "the repository's description",
		Reason: fmt.Sprintf("not stored, so only a state that knows the repository can open it: %v", err),
	}

	out.Warnings = append(out.Warnings, warningTexts([]Warning{failure})...)
	out.Stats.Warnings++

	return &failure
}

const (
	maxSize       = 64 << 10
	describeGrace = 2 * time.Second
)

// storeDescription stores a sealed description in the client's namespace, unless it is there already.
func storeDescription(ctx context.Context, c *blob.Client, sealed []byte) error {
	sum := sha256.Sum256(sealed)
	name := fmt.Sprintf("%s%x", blob.DescriptionPrefix, sum[:8])

	stored, err := c.Stat(ctx, name)
	if err == nil && stored.Sum == sum {
		return nil
	}

	_, err = c.Put(ctx, name, body(sealed), false)
	return err
}

// read returns the newest description of a repository that the key opens, or else the obstacle.
func read(
	ctx context.Context,
	c *blob.Client,
	key pki.Key,
	id string,
) (fsm.RepositoryDescription, fsm.AdoptionObstacle, error) {
	var all []blob.Info
	err := c.List(ctx, blob.DescriptionPrefix, func(info blob.Info) error {
		if info.Size <= maxSize {
			all = append(all, info)
		}
		return nil
	})
	if err != nil {
		return fsm.RepositoryDescription{}, "", err
	}

	slices.SortStableFunc(all, func(a, b blob.Info) int { return b.Created.Compare(a.Created) })
	obstacle := fsm.UndescribedRepository

	for _, info := range all {
		var sealed []byte
		err := c.Fetch(ctx, info.Name, func(_ blob.Info, content io.Reader) (err error) {
			sealed, err = io.ReadAll(io.LimitReader(content, maxSize))
			return err
		})
		if errors.Is(err, blob.ErrMissing) || errors.Is(err, blob.ErrDamaged) {
			continue
		}
		if err != nil {
			return fsm.RepositoryDescription{}, "", err
		}

		var d fsm.RepositoryDescription
		plain, err := pki.Open(key, fsm.DescriptionContext(id), sealed)
		if err == nil && table.Decode(plain, &d) == nil {
			return d, "", nil
		}

		obstacle = fsm.ForeignRepository
	}

	return fsm.RepositoryDescription{}, obstacle, nil
}

// body is a [blob.Body] in memory.
type body []byte

func (b body) Length() int         { return len(b) }
func (b body) Open() io.ReadCloser { return io.NopCloser(bytes.NewReader(b)) }
