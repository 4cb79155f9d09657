package kopia

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// acquire returns the open repository, with the indexes that the storage has now. It uses the
// remembered key without asking the storage for its own. The caller must call release when done.
func (e *Engine) acquire(ctx context.Context, r backup.Repo, mode mode) (h *handle, err error) {
	if r.Key.File != nil {
		h, err = e.acquireFilled(ctx, r, mode, r.Key.File)
		if !mayBeWrongKey(err) || mode == modeWritable {
			return h, err
		}
	}

	st, failure := provider.NewNamespace(r, e.opt.Storage, e.opt.PackCacheMiB)
	if failure != nil {
		return nil, failure
	}

	stored, failure := st.ReadKey(ctx)
	if failure != nil {
		return nil, failure
	}

	if stored != nil && !bytes.Equal(stored, r.Key.File) {
		if h, failure = e.acquireWithKey(ctx, r, mode, stored); failure == nil {
			return h, nil
		}
		err = cmp.Or(err, failure)
	}

	if errors.Is(err, backup.ErrOtherKey) && mode != modeWritable {
		for _, key := range distinctKeys(r.Key.File, stored) {
			if h, failure = e.acquireFilled(ctx, r, modeSalvage, key); failure == nil {
				return h, nil
			}
		}
	}

	return nil, cmp.Or(err, fmt.Errorf("%w (the storage has no key file kopia.repository)", noRepository(r)))
}

// acquireFilled is like acquireWithKey, but a storage without any index has no repository. A remembered
// key opens even an empty namespace.
func (e *Engine) acquireFilled(ctx context.Context, r backup.Repo, mode mode, key []byte) (*handle, error) {
	h, err := e.acquireWithKey(ctx, r, mode, key)
	if err == nil && h.isEmpty(ctx) {
		e.release(h)
		return nil, noRepository(r)
	}

	return h, err
}

func noRepository(r backup.Repo) error {
	return fmt.Errorf("%w: %s", backup.ErrNoRepository, r.Namespace)
}

func mayBeWrongKey(err error) bool {
	return errors.Is(err, backup.ErrWrongKey) || errors.Is(err, backup.ErrCorrupt) || errors.Is(err, backup.ErrOtherKey)
}

func distinctKeys(keys ...[]byte) [][]byte {
	return slices.CompactFunc(slices.DeleteFunc(keys, func(key []byte) bool { return key == nil }), bytes.Equal)
}

// isEmpty reports whether the repository has no index, so that nothing confirms its key.
func (h *handle) isEmpty(ctx context.Context) bool {
	found := errors.New("a content was found")
	all := content.IterateOptions{IncludeDeleted: true}

	return h.rep.ContentReader().IterateContents(ctx, all, func(content.Info) error { return found }) == nil
}

// undecryptable matches the error of kopia for an index that its key doesn't open.
var undecryptable = regexp.MustCompile(`error loading index blob (\S+): .*message authentication failed`)

// foreignIndex returns the name of the index that an error couldn't decrypt, "" for other errors.
func foreignIndex(err error) string {
	if match := undecryptable.FindStringSubmatch(fmt.Sprint(err)); match != nil {
		return match[1]
	}
	return ""
}

// finding is what a storage has of a repository.
type finding struct {
	store *provider.Namespace
	blobs []blob.Info // lost ones included
	key   []byte      // the storage's key file, nil if it has none

	handle  *handle // set by inspect
	putBack bool    // inspect has repaired the key file
}

// look asks the storage what it has.
func (e *Engine) look(ctx context.Context, r backup.Repo) (found *finding, err error) {
	found = &finding{}
	if found.store, err = provider.NewNamespace(r, e.opt.Storage, e.opt.PackCacheMiB); err != nil {
		return nil, err
	}
	if found.blobs, err = found.store.Survey(ctx); err != nil {
		return nil, err
	}

	found.key, err = found.store.ReadKey(ctx)
	return found, err
}

// inspect is like acquire, but compares the storage's key with the remembered one and with the indexes,
// and reports the result. For writing, it also puts a missing key file back. The error is
// [backup.ErrNoRepository] only if nothing shows that there has ever been one.
func (e *Engine) inspect(ctx context.Context, r backup.Repo, mode mode) (*finding, error) {
	found, err := e.look(ctx, r)
	switch {
	case err != nil:
		return nil, err
	case found.key == nil && r.Key.Refilling:
		return nil, backup.ErrRefilling
	case found.key == nil && r.Key.File == nil && !r.Key.HasBackups && len(found.blobs) == 0:
		return nil, noRepository(r)
	}

	confirmed, problem, err := e.chooseKey(ctx, r, mode, found)
	if r.Key.Report != nil && (problem != "" || err == nil) {
		r.Key.Report(ctx, confirmed, problem)
	}

	if err != nil && found.handle != nil {
		e.release(found.handle)
	}

	return found, err
}

// chooseKey opens the repository with the key that fits. It returns the storage's key file if the
// cluster may remember it.
func (e *Engine) chooseKey(
	ctx context.Context, r backup.Repo, mode mode, found *finding,
) (confirmed []byte, _ fsm.KeyProblem, err error) {
	keys := distinctKeys(r.Key.File, found.key)
	if !r.Key.HasBackups { // an older program may have stored its key without asking the cluster
		slices.Reverse(keys)
	}

	var problem fsm.KeyProblem
	if found.handle, problem, err = e.tryKeys(ctx, r, mode, keys); err != nil {
		return nil, problem, err
	}

	isStored := bytes.Equal(found.handle.keyFile, found.key)
	isRemembered := bytes.Equal(found.handle.keyFile, r.Key.File)
	switch {
	case !isStored:
		problem, err = found.restoreKey(ctx, r, mode)
		return nil, problem, err
	case isRemembered || !r.Key.HasBackups:
		return found.key, "", nil
	case found.handle.isEmpty(ctx): // the key may be newer than the backups
		return nil, fsm.KeyMissing, fmt.Errorf("%w: the storage has a key file, but no index that confirms it",
			backup.ErrNoKey)
	case r.Key.File == nil:
		return found.key, "", nil
	case mode == modeWritable:
		return nil, fsm.KeyForeign, backup.ErrOtherKey
	}

	return nil, fsm.KeyForeign, nil
}

// tryKeys returns the repository as opened by the first key that decrypts all its indexes.
func (e *Engine) tryKeys(
	ctx context.Context, r backup.Repo, mode mode, keys [][]byte,
) (*handle, fsm.KeyProblem, error) {
	problem, failure := fsm.KeyMissing, backup.ErrNoKey
	for _, key := range keys {
		h, err := e.acquireWithKey(ctx, r, mode, key)
		unusable := errors.Is(err, backup.ErrWrongKey) || strings.Contains(fmt.Sprint(err), "parse format blob")

		switch {
		case errors.Is(err, backup.ErrOtherKey):
			problem, failure = fsm.KeyForeign, err
		case !unusable:
			return h, "", err
		case problem == fsm.KeyMissing:
			failure = fmt.Errorf("%w: %w", backup.ErrNoKey, err)
		}
	}

	return nil, problem, failure
}

// restoreKey puts the remembered key file back. If the storage keeps another one, the remembered key is
// good enough for the indexes that it opens. But it must not write the first index beside another key.
func (f *finding) restoreKey(ctx context.Context, r backup.Repo, mode mode) (fsm.KeyProblem, error) {
	if mode != modeWritable {
		return fsm.KeyBypassed, nil
	}

	err := f.store.WriteKey(ctx, r.Key.File)
	switch {
	case err == nil:
		f.putBack = r.Key.HasBackups
		return "", nil
	case !errors.Is(err, blob.ErrExists) && !errors.Is(err, blob.ErrForbidden):
		return "", err
	case f.handle.isEmpty(ctx):
		return fsm.KeyForeign, fmt.Errorf("%w: %w", backup.ErrOtherKey, err)
	}

	return fsm.KeyBypassed, nil
}
