package kopia

import (
	"context"
	"runtime/debug"
	"time"

	"bcm/internal/panics"
)

// maxMounted is how many repositories may stay open between the reads of mounts.
const maxMounted = 32

// longestUnused returns the handle that has been unused for longest, or nil if all are in use.
func (e *Engine) longestUnused() *handle {
	var oldest *handle
	for _, h := range e.open {
		isRead := time.Since(h.lastRead) < e.opt.IndexLifetime && len(e.open) <= maxMounted
		if h.users == 0 && !isRead && (oldest == nil || h.lastUsed.Before(oldest.lastUsed)) {
			oldest = h
		}
	}

	return oldest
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
	if e.idleTimer == nil && len(e.open) > 0 {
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
