package provider

import (
	"context"
	"fmt"
	"strings"
	"sync"

	kopiablob "github.com/kopia/kopia/repo/blob"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

// IndexPrefix begins the names of the index blobs, and of the markers that say which of them count.
const IndexPrefix = "x"

// NewIndexPrefix begins the names of the index blobs that no prune has joined yet.
const NewIndexPrefix = "xn"

// indexGuard stops an operation that sees only a part of the index. A prune would take the packs of the
// missing part for unused. The zero value guards nothing.
type indexGuard struct {
	mu       sync.Mutex
	expected map[string]bool // index blobs that each listing must have
}

// GuardIndex returns an error if the storage has lost a part of the index. Otherwise, the operation
// fails as soon as a listing lacks an index blob that exists now, unless the operation has deleted it.
func (s *Namespace) GuardIndex(ctx context.Context) error {
	all, err := s.client.ListAll(ctx)
	if err != nil {
		return Classify(err)
	}

	expected := make(map[string]bool)
	for _, info := range all {
		if !strings.HasPrefix(info.Name, IndexPrefix) {
			continue
		}
		if info.Lost {
			return missingIndexError(info.Name)
		}

		expected[info.Name] = true
	}

	g := &OperationOf(ctx).indexGuard
	g.mu.Lock()
	defer g.mu.Unlock()

	g.expected = expected
	return nil
}

func missingIndexError(name string) error {
	return fmt.Errorf("%w: the storage lacks the index blob %s, so the prune can't tell which data is unused; "+
		"run bcm storage repository repair", backup.ErrCorrupt, name)
}

// list calls visit for each blob with the prefix, and fails the operation if an expected one is missing.
func (g *indexGuard) list(ctx context.Context, s *Namespace, prefix string, visit func(blob.Info) error) error {
	if !strings.HasPrefix(prefix, IndexPrefix) {
		return s.client.List(ctx, prefix, visit)
	}

	listed := make(map[string]bool)
	err := s.client.List(ctx, prefix, func(info blob.Info) error {
		listed[info.Name] = true
		return visit(info)
	})
	if err != nil {
		return err
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	for name := range g.expected {
		if strings.HasPrefix(name, prefix) && !listed[name] {
			err := missingIndexError(name)
			OperationOf(ctx).Fail(err)

			return err
		}
	}

	return nil
}

// beforeDelete stops expecting some blobs. It first lists the index once more, because another operation on the
// same open repository may have refreshed it.
func (g *indexGuard) beforeDelete(ctx context.Context, s *Namespace, names []string) error {
	err := s.ListBlobs(ctx, IndexPrefix, func(kopiablob.Metadata) error { return nil })

	g.mu.Lock()
	defer g.mu.Unlock()

	for _, name := range names {
		delete(g.expected, name)
	}

	return err
}
