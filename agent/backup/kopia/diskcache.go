package kopia

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/internal/panics"
	"bcm/internal/remove"
)

// cachePath returns kopia's cache directory below the given one.
func cachePath(dir string) string { return filepath.Join(dir, "cache") }

func indexesPath(dir string) string { return filepath.Join(cachePath(dir), "indexes") }

// dropIndexes deletes the indexes of a cache that an earlier process has left. They are the
// only cached files without a checksum, so an index damaged by a power failure would be
// mistaken for the content of the repository. kopia creates them again from files with
// checksums.
func (e *Engine) dropIndexes(dir string) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.usedCacheDirs[dir] {
		return nil
	}

	e.usedCacheDirs[dir] = true
	return remove.Tree(indexesPath(dir))
}

// retryWithEmptyCache opens a repository again with an empty cache if the first attempt failed and
// the cache may be the cause.
func (e *Engine) retryWithEmptyCache(
	ctx context.Context,
	h *handle,
	r backup.Repo,
	mode mode,
	dir string,
	openErr error,
) error {
	usesCache := r.CacheDir != "" && mode.isCached()
	if !usesCache || provider.OperationOf(ctx).Err() != nil {
		return openErr
	}
	if !errors.Is(provider.ClassifyRead(openErr), backup.ErrCorrupt) {
		return openErr
	}

	e.opt.Log.Warn("can't open a repository with its local cache; trying again without it",
		"namespace", r.Namespace, "error", openErr)
	if err := remove.Tree(cachePath(dir)); err != nil {
		return errors.Join(openErr, err)
	}

	return e.openWithStorage(ctx, h, h.store, r, mode, dir)
}

// cacheDropper returns a function that deletes the cached data of an open repository the first time
// that it is called, or nil if there is no cache.
func (e *Engine) cacheDropper(h *handle, namespace string) func(cause error) {
	dir := h.cacheDir
	if dir == "" {
		return nil
	}

	var once sync.Once
	return func(cause error) {
		once.Do(func() {
			log := e.opt.Log.With("namespace", namespace)
			log.Warn("can't read a repository from its local cache; reading it from the storage", "error", cause)

			for _, kind := range []string{"metadata", "contents"} {
				if err := trimDir(filepath.Join(dir, kind), -1); err != nil {
					log.Error("can't delete the damaged cache of a repository", "error", err)
				}
			}
		})
	}
}

// trimCache reduces a closed cache to its maximum size. kopia only does this when it opens a
// cache, and then underestimates the size of partly cached blobs.
func trimCache(dir string, limit int64) error {
	metadataLimit := metadataCacheLimit(dir, limit)

	return errors.Join(
		trimDir(filepath.Join(dir, "contents"), limit),
		trimDir(filepath.Join(dir, "metadata"), metadataLimit),
		trimDir(filepath.Join(dir, "index-blobs"), metadataLimit),
	)
}

// trimDir deletes the oldest files below a directory until the rest has at most limit bytes. If
// limit is negative, it deletes all, but no directories: an open repository needs them. Another
// engine may be using the same cache, so files may vanish meanwhile.
func trimDir(dir string, limit int64) error {
	type file struct {
		path string
		size int64
		used time.Time
	}

	var all []file
	var sum int64
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && d.Name() != ".shards" {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				all = append(all, file{path, info.Size(), info.ModTime()})
				sum += info.Size()
			}
		}

		return ignoreMissing(err)
	})

	slices.SortFunc(all, func(a, b file) int { return a.used.Compare(b.used) })
	for _, f := range all {
		if sum <= limit || err != nil {
			break
		}
		sum -= f.size
		err = ignoreMissing(os.Remove(f.path))
	}

	return err
}

const (
	// unusedCacheRetention is how long an unused cache is kept. The caches of deleted repositories
	// are never used again.
	unusedCacheRetention = 14 * 24 * time.Hour
	cacheSweepInterval   = 24 * time.Hour
	// removedCachePrefix is the name prefix of caches that are being removed.
	removedCachePrefix = ".unused-"
)

// cacheNames matches the results of [cacheName] in all versions. The disk may have other folders too.
var cacheNames = regexp.MustCompile(`-[0-9a-f]{12,16}$`)

// sweepCaches removes unused caches, now and every day until the engine is closed.
func (e *Engine) sweepCaches() {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.closed {
		return
	}

	e.background.Go(func() {
		defer panics.Recover(e.logPanic)

		if err := e.removeUnused(e.opt.CacheDir, time.Now().Add(-unusedCacheRetention)); err != nil {
			e.opt.Log.Warn("can't remove unused repository caches", "error", err)
		}
	})

	e.sweepTimer = time.AfterFunc(cacheSweepInterval, e.sweepCaches)
}

// removeUnused removes the caches below a directory whose repositories were last opened before
// the given time.
func (e *Engine) removeUnused(parent string, before time.Time) error {
	all, err := os.ReadDir(parent)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}

	errs := []error{err}
	for _, d := range all {
		if !cacheNames.MatchString(d.Name()) {
			continue
		}

		dir := filepath.Join(parent, d.Name())
		if strings.HasPrefix(d.Name(), removedCachePrefix) { // a process was killed while removing it
			errs = append(errs, remove.Tree(dir))
			continue
		}

		aside, err := e.setAside(dir, before)
		if aside != "" {
			e.opt.Log.Info("removing the cache of a repository that hasn't been opened for long", "folder", dir)
			err = remove.Tree(aside)
		}

		errs = append(errs, err)
	}

	return errors.Join(errs...)
}

// setAside renames a cache if its repository was last opened before the given time. If the
// repository is opened during the removal, it gets a new cache.
func (e *Engine) setAside(dir string, before time.Time) (aside string, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	for _, h := range e.open {
		if h.dir == dir { // so that other engines on this node know that the cache is in use
			return "", os.Chtimes(configPath(dir), time.Time{}, time.Now())
		}
	}

	opened, err := os.Stat(configPath(dir)) // written at each opening
	if errors.Is(err, os.ErrNotExist) {
		return "", nil // not a cache, or one that is just being created
	}
	if err != nil || !opened.ModTime().Before(before) {
		return "", err
	}

	delete(e.usedCacheDirs, dir)
	aside = filepath.Join(filepath.Dir(dir), removedCachePrefix+filepath.Base(dir))
	return aside, os.Rename(dir, aside)
}

// configPath returns the path of the file that kopia reads when it opens a repository.
func configPath(dir string) string { return filepath.Join(dir, "repository.json") }

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
