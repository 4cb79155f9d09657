package kopia

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/logging"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/remove"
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
	// modeSalvage: like modeUncached, but without the indexes that the key doesn't open.
	modeSalvage mode = "salvaged"
)

func (m mode) isCached() bool { return m == modeCached || m == modeWritable }

// handle is a repository that is open or being opened.
type handle struct {
	key           handleKey
	openLock      chan struct{} // semaphore for opening and closing it
	rep           repo.DirectRepository
	store         *provider.View
	joiner        provider.IndexJoiner
	keyFile       []byte
	tempDir       string      // its directory if there is no cache
	cacheDir      string      // kopia's cache directory; empty for none
	maxCacheBytes int64       // maximum size of the cached data in bytes
	dir           string      // directory of all its files; protected by the engine's lock
	broken        atomic.Bool // kopia reported a fatal error: it must not be used again

	refreshedAt atomic.Pointer[time.Time] // nil after a failed read
	browseCache
	manifests manifests.Cache
	packs     atomic.Pointer[neededPacks] // as the last backup has found them; may be nil

	// Protected by the engine's lock.
	users    int
	lastUsed time.Time
	lastRead time.Time // of a single file
}

func newHandle(key handleKey) *handle {
	return &handle{key: key, openLock: make(chan struct{}, 1), browseCache: newBrowseCache()}
}

// acquireWithKey is like [Engine.acquire], for one key file.
func (e *Engine) acquireWithKey(ctx context.Context, r backup.Repo, mode mode, keyFile []byte) (*handle, error) {
	wasMissing := map[string]bool{}
	for {
		h, err := e.acquireOnce(ctx, r, mode, keyFile)

		var index provider.MissingIndexError
		if !errors.As(err, &index) || wasMissing[index.Name] {
			return h, err
		}
		wasMissing[index.Name] = true // the next listing leaves it out
	}
}

func (e *Engine) acquireOnce(ctx context.Context, r backup.Repo, mode mode, keyFile []byte) (*handle, error) {
	h := e.addUser(keyOf(ctx, r, mode, keyFile))
	h.joiner.Admit(ctx)

	var err error
	isCurrent := e.mayReuseIndexes(ctx, h)

	select {
	case h.openLock <- struct{}{}:
		if h.rep == nil {
			err = e.openRepository(ctx, h, r, mode, keyFile)
			isCurrent = mode != modeSalvage
			h.refreshedAt.Store(new(time.Now()))
		}
		<-h.openLock
	case <-ctx.Done(): // another call is opening it, which can take long
		err = provider.Classify(context.Cause(ctx))
	}

	if err == nil && !isCurrent {
		err = h.refresh(ctx, mode)
	}
	if index := foreignIndex(err); index != "" {
		err = fmt.Errorf("%w (the key doesn't open the index %s)", backup.ErrOtherKey, index)
	}

	if err != nil {
		e.release(h)
		return nil, err
	}

	provider.OperationOf(ctx).UseCache(e.cacheDropper(h, r.Namespace))
	return h, nil
}

// refresh reads the indexes again. Other nodes may have stored something since, or the storage may have
// lost data that this node has seen there.
func (h *handle) refresh(ctx context.Context, mode mode) error {
	for {
		err := h.rep.Refresh(ctx)
		if err == nil {
			h.refreshedAt.Store(new(time.Now()))
			return nil
		}

		h.refreshedAt.Store(nil)
		index := foreignIndex(err)
		if mode != modeSalvage || index == "" || !h.store.Hide(index) {
			return errors.Join(provider.OperationOf(ctx).Err(), provider.ClassifyRead(err))
		}
	}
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

// release ends the use of a handle. It closes repositories that nobody can use
// again, and the ones unused for longest if too many are open.
func (e *Engine) release(h *handle) {
	e.mu.Lock()
	h.users--
	h.lastUsed = time.Now()
	var evicted []*handle
	if h.users == 0 && (h.rep == nil || h.broken.Load() || h.key.owner != "") {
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

// awaitTurnToOpen limits how many keys are derived at once, because twenty would delay a manager's heartbeats until
// an election begins. A turn ends by itself, so that a hanging storage doesn't hold up the others.
func (e *Engine) awaitTurnToOpen(ctx context.Context) (end func()) {
	select {
	case e.opening <- struct{}{}:
	case <-ctx.Done():
		return func() {}
	}

	release := func() { <-e.opening }
	timer := time.AfterFunc(2*time.Second, release)
	return func() {
		if timer.Stop() {
			release()
		}
	}
}

// openRepository opens the repository of a handle.
func (e *Engine) openRepository(ctx context.Context, h *handle, r backup.Repo, mode mode, keyFile []byte) error {
	defer e.awaitTurnToOpen(ctx)()

	st, err := provider.NewNamespace(r, e.opt.Storage, e.opt.PackCacheMiB)
	if err != nil {
		return err
	}

	h.store, h.keyFile = provider.NewView(st, keyFile, &h.joiner), keyFile
	h.store.HideIndexes.Store(mode == modeSalvage) // a refresh can leave out single ones
	defer h.store.HideIndexes.Store(false)

	e.mu.Lock()
	e.openCount++
	e.mu.Unlock()

	dir, err := e.makeHandleDir(h, r, mode)
	if err == nil && r.CacheDir != "" {
		if mode.isCached() {
			h.cacheDir, h.maxCacheBytes = cachePath(dir), e.opt.CacheBytes
		}
		if mode == modeWritable {
			h.joiner.UseCache(indexesPath(dir))
		}

		err = e.dropIndexes(dir)
	}

	if err != nil {
		return provider.ClassifyRead(err)
	}
	if err = e.openWithStorage(ctx, h, h.store, r, mode, dir); err != nil {
		err = e.retryWithEmptyCache(ctx, h, r, mode, dir, err)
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

	rep, err := repo.Open(provider.WithStorage(ctx, storage), config, r.Password, &repo.Options{
		DisableRepositoryLog: true,
		DoNotWaitForUpgrade:  true,
		TimeNowFunc:          h.store.Clock(e.opt.now),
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

	if r.Copies != nil || mode != modeWritable {
		if direct, err = tree.FromAnyCopy(ctx, direct, h.store); err != nil {
			return errors.Join(err, rep.Close(ctx))
		}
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

	dir := filepath.Join(r.CacheDir, cacheName(r, mode, h.keyFile))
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

	if mode.isCached() && cache {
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

	// Another handle with this directory may be reading the file.
	temporary := path + "." + rand.Text()
	if err := os.WriteFile(temporary, encoded, 0o600); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}

	return os.Rename(temporary, path)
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
		errs = append(errs, remove.Tree(h.tempDir))
	}

	return errors.Join(errs...)
}

// withLogger returns a context that redirects kopia's log messages to log.
func withLogger(ctx context.Context, log hclog.Logger) context.Context {
	return logging.WithLogger(ctx, loggerFactory(log))
}
