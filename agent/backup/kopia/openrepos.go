package kopia

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/panics"

	"github.com/hashicorp/go-hclog"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/logging"
)

// mode says what a repository is opened for. In a repository opened for writing, kopia also
// compacts manifests while reading, and fails if the storage refuses that. So read operations
// open it read-only.
type mode string

const (
	// modeCached: reads may use the local cache.
	modeCached mode = "cached"
	// modeUncached: reads always use the storage. For file data this is also faster, because kopia
	// writes and syncs a file for each piece that it caches.
	modeUncached mode = "fresh"
	// modeWritable: like modeCached, but also for writing.
	modeWritable mode = "written"
)

// handleKey is the same for calls that can share an open repository.
type handleKey [sha256.Size]byte

func keyOf(r backup.Repo, mode mode) handleKey {
	return sha256.Sum256([]byte(strings.Join([]string{
		string(mode),
		r.Namespace,
		strings.Join(r.URLs, " "),
		r.Password,
		r.CacheDir,
		r.AsOf.UTC().Format(time.RFC3339Nano),
	}, "\x00")))
}

// handle is a repository that is open or being opened.
type handle struct {
	key           handleKey
	openLock      chan struct{} // semaphore for opening and closing it
	rep           repo.DirectRepository
	store         *provider.Namespace
	tempDir       string      // its directory if there is no cache
	cacheDir      string      // kopia's cache directory; empty for none
	maxCacheBytes int64       // maximum size of the cached data in bytes
	dir           string      // directory of all its files; protected by the engine's lock
	broken        atomic.Bool // kopia reported a fatal error: it must not be used again

	// Protected by the engine's lock.
	users    int
	lastUsed time.Time
}

func newHandle(key handleKey) *handle { return &handle{key: key, openLock: make(chan struct{}, 1)} }

// acquire returns the open repository. The caller must call release when done.
func (e *Engine) acquire(ctx context.Context, r backup.Repo, mode mode) (*handle, error) {
	h := e.addUser(keyOf(r, mode))
	var err error
	select {
	case h.openLock <- struct{}{}:
		if h.rep == nil {
			err = e.openRepository(ctx, h, r, mode)
		}
		<-h.openLock
	case <-ctx.Done(): // another call is opening it, which can take long
		err = provider.Classify(context.Cause(ctx))
	}

	if err != nil {
		e.release(h)
		return nil, err
	}

	provider.OperationOf(ctx).UseCache(e.cacheDropper(h, r.Namespace))
	return h, nil
}

// addUser adds a user to a handle, which may not be open yet.
func (e *Engine) addUser(key handleKey) *handle {
	e.mu.Lock()
	defer e.mu.Unlock()

	h := e.open[key]
	if h == nil || h.broken.Load() {
		h = newHandle(key)
		e.open[key] = h
	}

	h.users++
	h.lastUsed = time.Now()
	return h
}

// release ends the use of a handle. It closes repositories that are broken or were never
// opened, and the ones unused for longest if too many are open.
func (e *Engine) release(h *handle) {
	e.mu.Lock()
	h.users--
	h.lastUsed = time.Now()
	var evicted []*handle
	if h.users == 0 && (h.rep == nil || h.broken.Load()) {
		evicted = append(evicted, h)
		if e.open[h.key] == h {
			delete(e.open, h.key)
		}
	}

	evicted = append(evicted, e.evictSurplus()...)
	e.startIdleTimer()
	e.mu.Unlock()
	e.closeHandles(evicted)
}

// longestUnused returns the handle that has been unused for longest, or nil if all are in use.
func (e *Engine) longestUnused() *handle {
	var oldest *handle
	for _, h := range e.open {
		if h.users == 0 && (oldest == nil || h.lastUsed.Before(oldest.lastUsed)) {
			oldest = h
		}
	}

	return oldest
}

// openRepository opens the repository of a handle.
func (e *Engine) openRepository(ctx context.Context, h *handle, r backup.Repo, mode mode) error {
	st, err := provider.NewNamespace(r, e.opt.Storage, e.opt.PackCacheMiB)
	if err != nil {
		return err
	}

	h.store = st
	e.mu.Lock()
	e.openCount++
	e.mu.Unlock()

	dir, err := e.makeHandleDir(h, r, mode)
	if err == nil && r.CacheDir != "" {
		if mode != modeUncached {
			h.cacheDir, h.maxCacheBytes = cachePath(dir), e.opt.CacheBytes
		}
		err = e.dropIndexes(dir)
	}

	if err != nil {
		return provider.ClassifyRead(err)
	}
	if err = e.openWithStorage(ctx, h, st, r, mode, dir); err != nil {
		err = e.retryWithEmptyCache(ctx, h, r, mode, dir, err)
	}
	if errors.Is(err, kopiablob.ErrBlobNotFound) {
		return errors.Join(fmt.Errorf("%w: %s", backup.ErrNoRepository, r.Namespace), os.RemoveAll(cachePath(dir)))
	}
	if failure := provider.OperationOf(ctx).Err(); failure != nil {
		return failure
	}

	return provider.ClassifyRead(err)
}

// openWithStorage opens the repository with the given storage and directory.
func (e *Engine) openWithStorage(
	ctx context.Context,
	h *handle,
	storage kopiablob.Storage,
	r backup.Repo,
	mode mode,
	dir string,
) error {
	ctx = withLogger(ctx, e.opt.Log)
	config := configPath(dir)
	if err := writeConfig(config, storage, mode, e.opt.CacheBytes, r.CacheDir != ""); err != nil {
		return err
	}

	st := &derivationLimiter{Storage: storage, slot: e.derivationSlot}
	defer st.releaseSlot(true)

	rep, err := repo.Open(provider.WithStorage(ctx, st), config, r.Password, &repo.Options{
		DisableRepositoryLog: true,
		DoNotWaitForUpgrade:  true,
		TimeNowFunc:          e.opt.now,
		OnFatalError: func(err error) { // by default, kopia would end the process
			e.opt.Log.Error("kopia reported a fatal error in a repository", "namespace", r.Namespace, "error", err)
			h.broken.Store(true)
		},
	})
	if err != nil {
		return err
	}

	direct, ok := rep.(repo.DirectRepository)
	if !ok {
		return errors.Join(fmt.Errorf("kopia opened a %T", rep), rep.Close(ctx))
	}

	h.rep = direct
	return nil
}

// makeHandleDir returns the directory for the handle's files.
func (e *Engine) makeHandleDir(h *handle, r backup.Repo, mode mode) (string, error) {
	if r.CacheDir == "" {
		dir, err := os.MkdirTemp("", "bcm-kopia-")
		h.tempDir = dir
		return dir, err
	}

	// Handles with the same cache must use the same repository, but may use different
	// passwords.
	sum := sha256.Sum256([]byte(string(mode) + "\x00" + r.Namespace + "\x00" +
		strings.Join(r.URLs, " ") + "\x00" + r.AsOf.UTC().Format(time.RFC3339Nano)))
	dir := filepath.Join(r.CacheDir, r.Namespace+"-"+hex.EncodeToString(sum[:6]))
	e.mu.Lock()
	defer e.mu.Unlock()

	h.dir = dir
	return dir, os.MkdirAll(dir, 0o700)
}

// writeConfig writes the configuration file that kopia reads to open a repository. It is the
// same as kopia's own function writes, which would open the repository a second time.
func writeConfig(path string, st kopiablob.Storage, mode mode, cacheBytes int64, cache bool) error {
	info := st.ConnectionInfo()
	conf := repo.LocalConfig{
		Storage: &info,
		Caching: &content.CachingOptions{},
		ClientOptions: repo.ClientOptions{
			Hostname:                maintainer,
			Username:                maintainer,
			Description:             "bcm",
			ReadOnly:                mode != modeWritable || st.IsReadOnly(),
			FormatBlobCacheDuration: -1, // the namespace may have contained another repository before
		},
	}

	if mode != modeUncached && cache {
		dir := cachePath(filepath.Dir(path))
		metadataBytes := metadataCacheLimit(dir, cacheBytes)

		conf.Caching = &content.CachingOptions{
			CacheDirectory:              dir,
			ContentCacheSizeBytes:       cacheBytes,
			ContentCacheSizeLimitBytes:  cacheBytes,
			MetadataCacheSizeBytes:      metadataBytes,
			MetadataCacheSizeLimitBytes: metadataBytes,
			MinMetadataSweepAge:         1, // in seconds; it is the only limit for kopia's index cache
		}
	}

	encoded, err := json.Marshal(conf)
	if err != nil {
		return err
	}

	return os.WriteFile(path, encoded, 0o600)
}

// close closes the repository if it is open.
func (h *handle) close(ctx context.Context) error {
	h.openLock <- struct{}{}
	defer func() { <-h.openLock }()

	var errs []error
	if h.rep != nil {
		errs = append(errs, h.rep.Close(ctx))
		h.rep = nil
		if h.cacheDir != "" {
			errs = append(errs, trimCache(h.cacheDir, h.maxCacheBytes))
		}
	}

	if h.tempDir != "" {
		errs = append(errs, os.RemoveAll(h.tempDir))
	}

	return errors.Join(errs...)
}

// withLogger returns a context that redirects kopia's log messages to log.
func withLogger(ctx context.Context, log hclog.Logger) context.Context {
	return logging.WithLogger(ctx, loggerFactory(log))
}

// evictSurplus removes the longest unused repositories from the list if too many are open, and
// returns them. The caller holds the engine's lock and must close them after releasing it.
func (e *Engine) evictSurplus() (evicted []*handle) {
	for len(e.open) > e.opt.MaxOpen {
		oldest := e.longestUnused()
		if oldest == nil {
			break
		}

		delete(e.open, oldest.key)
		evicted = append(evicted, oldest)
	}

	return evicted
}

// startIdleTimer starts the timer that closes unused repositories. The caller holds the engine's
// lock.
func (e *Engine) startIdleTimer() {
	if e.idleTimer == nil && e.longestUnused() != nil {
		e.idleTimer = time.AfterFunc(e.opt.IdleTimeout, e.closeIdle)
	}
}

// closeIdle closes the repositories that have been unused for too long and returns their memory to
// the system.
func (e *Engine) closeIdle() {
	e.mu.Lock()
	e.idleTimer = nil
	var evicted []*handle
	for key, h := range e.open {
		if h.users == 0 && time.Since(h.lastUsed) >= e.opt.IdleTimeout {
			delete(e.open, key)
			evicted = append(evicted, h)
		}
	}

	e.startIdleTimer()
	e.background.Add(1)
	defer e.background.Done()

	e.mu.Unlock()
	if len(evicted) > 0 {
		e.closeHandles(evicted)
		debug.FreeOSMemory()
	}
}

// closeHandles closes repositories that were removed from the list.
func (e *Engine) closeHandles(evicted []*handle) {
	defer panics.Recover(e.logPanic)

	for _, h := range evicted {
		if err := h.close(withLogger(context.Background(), e.opt.Log)); err != nil {
			e.opt.Log.Warn("can't close a repository cleanly", "error", err)
		}
	}
}
