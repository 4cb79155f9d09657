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
	kblob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/logging"
)

// mode says what a repository is opened for. In a repository opened for writing, kopia also
// compacts manifests while reading, and fails if the storage refuses that. So read operations
// open it read-only.
type mode string

const (
	// cached: reads may use the local cache.
	cached mode = "cached"
	// fresh: reads always use the storage. For file data this is also faster, because kopia
	// writes and syncs a file for each piece that it caches.
	fresh mode = "fresh"
	// written: like cached, but also for writing.
	written mode = "written"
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
	key     handleKey
	busy    chan struct{} // semaphore for opening and closing it
	rep     repo.DirectRepository
	store   *provider.Namespace
	scratch string      // its directory if there is no cache
	cache   string      // kopia's cache directory; empty for none
	most    int64       // maximum size of the cached data in bytes
	dir     string      // directory of all its files; protected by the engine's lock
	broken  atomic.Bool // kopia reported a fatal error: it must not be used again

	// Protected by the engine's lock.
	users int
	used  time.Time
}

func newHandle(key handleKey) *handle { return &handle{key: key, busy: make(chan struct{}, 1)} }

// acquire returns the open repository. The caller must call release when done.
func (e *Engine) acquire(ctx context.Context, r backup.Repo, mode mode) (*handle, error) {
	h := e.take(keyOf(r, mode))
	var err error
	select {
	case h.busy <- struct{}{}:
		if h.rep == nil {
			err = e.openRepository(ctx, h, r, mode)
		}
		<-h.busy
	case <-ctx.Done(): // another call is opening it, which can take long
		err = provider.Classify(context.Cause(ctx))
	}

	if err != nil {
		e.release(h)
		return nil, err
	}

	provider.OperationOf(ctx).UseCache(e.dropCache(h, r.Namespace))
	return h, nil
}

// take adds a user to a handle, which may not be open yet.
func (e *Engine) take(key handleKey) *handle {
	e.mu.Lock()
	defer e.mu.Unlock()

	h := e.open[key]
	if h == nil || h.broken.Load() {
		h = newHandle(key)
		e.open[key] = h
	}

	h.users++
	h.used = time.Now()
	return h
}

// release ends the use of a handle. It closes repositories that are broken or were never
// opened, and the ones unused for longest if too many are open.
func (e *Engine) release(h *handle) {
	e.mu.Lock()
	h.users--
	h.used = time.Now()
	var useless []*handle
	if h.users == 0 && (h.rep == nil || h.broken.Load()) {
		useless = append(useless, h)
		if e.open[h.key] == h {
			delete(e.open, h.key)
		}
	}

	useless = append(useless, e.surplus()...)
	e.watch()
	e.mu.Unlock()
	e.shut(useless)
}

// oldest returns the handle that has been unused for longest, or nil if all are in use.
func (e *Engine) oldest() *handle {
	var oldest *handle
	for _, h := range e.open {
		if h.users == 0 && (oldest == nil || h.used.Before(oldest.used)) {
			oldest = h
		}
	}

	return oldest
}

// openRepository opens the repository of a handle.
func (e *Engine) openRepository(ctx context.Context, h *handle, r backup.Repo, mode mode) error {
	st, err := provider.NewNamespace(r, e.opt.Storage, e.opt.Pieces)
	if err != nil {
		return err
	}

	h.store = st
	e.mu.Lock()
	e.opened++
	e.mu.Unlock()

	dir, err := e.directory(h, r, mode)
	if err == nil && r.CacheDir != "" {
		if mode != fresh {
			h.cache, h.most = cacheIn(dir), e.opt.CacheBytes
		}
		err = e.dropIndexes(dir)
	}

	if err != nil {
		return provider.ClassifyRead(err)
	}
	if err = e.openOn(ctx, h, st, r, mode, dir); err != nil {
		err = e.reopen(ctx, h, r, mode, dir, err)
	}
	if errors.Is(err, kblob.ErrBlobNotFound) {
		return errors.Join(fmt.Errorf("%w: %s", backup.ErrNoRepository, r.Namespace), os.RemoveAll(cacheIn(dir)))
	}
	if failure := provider.OperationOf(ctx).Failed(); failure != nil {
		return failure
	}

	return provider.ClassifyRead(err)
}

// openOn opens the repository with the given storage and directory.
func (e *Engine) openOn(ctx context.Context, h *handle, on kblob.Storage, r backup.Repo, mode mode, dir string) error {
	ctx = logged(ctx, e.opt.Log)
	config := configIn(dir)
	if err := writeConfig(config, on, mode, e.opt.CacheBytes, r.CacheDir != ""); err != nil {
		return err
	}

	st := &deriving{Storage: on, keys: e.keys}
	defer st.done(true)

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

// directory returns the directory for the handle's files.
func (e *Engine) directory(h *handle, r backup.Repo, mode mode) (string, error) {
	if r.CacheDir == "" {
		dir, err := os.MkdirTemp("", "bcm-kopia-")
		h.scratch = dir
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

// metadataShare is how many times larger the cache for directories may be than the one for
// data.
const metadataShare = 4

// writeConfig writes the configuration file that kopia reads to open a repository. It is the
// same as kopia's own function writes, which would open the repository a second time.
func writeConfig(path string, st kblob.Storage, mode mode, cacheBytes int64, cache bool) error {
	info := st.ConnectionInfo()
	conf := repo.LocalConfig{
		Storage: &info,
		Caching: &content.CachingOptions{},
		ClientOptions: repo.ClientOptions{
			Hostname:                maintainer,
			Username:                maintainer,
			Description:             "bcm",
			ReadOnly:                mode != written || st.IsReadOnly(),
			FormatBlobCacheDuration: -1, // the namespace may have contained another repository before
		},
	}

	if mode != fresh && cache {
		conf.Caching = &content.CachingOptions{
			CacheDirectory:              cacheIn(filepath.Dir(path)),
			ContentCacheSizeBytes:       cacheBytes,
			ContentCacheSizeLimitBytes:  cacheBytes,
			MetadataCacheSizeBytes:      metadataShare * cacheBytes,
			MetadataCacheSizeLimitBytes: metadataShare * cacheBytes,
			MinMetadataSweepAge:         1, // in seconds; it is the only limit for kopia's index cache
		}
	}

	text, err := json.Marshal(conf)
	if err != nil {
		return err
	}

	return os.WriteFile(path, text, 0o600)
}

// close closes the repository if it is open.
func (h *handle) close(ctx context.Context) error {
	h.busy <- struct{}{}
	defer func() { <-h.busy }()

	var errs []error
	if h.rep != nil {
		errs = append(errs, h.rep.Close(ctx))
		h.rep = nil
		if h.cache != "" {
			errs = append(errs, trimCache(h.cache, h.most))
		}
	}

	if h.scratch != "" {
		errs = append(errs, os.RemoveAll(h.scratch))
	}

	return errors.Join(errs...)
}

// logged returns a context that redirects kopia's log messages to log.
func logged(ctx context.Context, log hclog.Logger) context.Context {
	return logging.WithLogger(ctx, logTo(log))
}

// surplus removes the longest unused repositories from the list if too many are open, and
// returns them. The caller holds the engine's lock and must close them after releasing it.
func (e *Engine) surplus() (useless []*handle) {
	for len(e.open) > e.opt.MaxOpen {
		oldest := e.oldest()
		if oldest == nil {
			break
		}

		delete(e.open, oldest.key)
		useless = append(useless, oldest)
	}

	return useless
}

// watch starts the timer that closes unused repositories. The caller holds the engine's lock.
func (e *Engine) watch() {
	if e.idle == nil && e.oldest() != nil {
		e.idle = time.AfterFunc(e.opt.Idle, e.sweep)
	}
}

// sweep closes the repositories that have been unused for too long and returns their memory to
// the system.
func (e *Engine) sweep() {
	e.mu.Lock()
	e.idle = nil
	var useless []*handle
	for key, h := range e.open {
		if h.users == 0 && time.Since(h.used) >= e.opt.Idle {
			delete(e.open, key)
			useless = append(useless, h)
		}
	}

	e.watch()
	e.closing.Add(1)
	defer e.closing.Done()

	e.mu.Unlock()
	if len(useless) > 0 {
		e.shut(useless)
		debug.FreeOSMemory()
	}
}

// shut closes repositories that were removed from the list.
func (e *Engine) shut(useless []*handle) {
	defer panics.Recover(e.logPanic)

	for _, h := range useless {
		if err := h.close(logged(context.Background(), e.opt.Log)); err != nil {
			e.opt.Log.Warn("can't close a repository cleanly", "error", err)
		}
	}
}
