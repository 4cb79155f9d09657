package storage

import (
	"net/http"

	"bcm/agent/storage/blob"
)

// tracked records the uploads in progress. It runs before their access check, so that [Server.isSettled] misses
// no upload that an older table of grants has allowed.
func (s *Server) tracked(upload http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.uploads.Store(r, r.PathValue("ns"))
		defer s.uploads.Delete(r)

		upload(w, r)
	}
}

// isSettled reports whether the storage knows the peer's lease, and no upload to the namespace is in progress.
// If not, it writes the response.
func (s *Server) isSettled(w http.ResponseWriter, c blobRequest) bool {
	if !s.authorize(w, c, Delete) {
		return false
	}

	busy := s.cfg.Grants.current.Load().version.Less(c.fence) // the right may be that of an earlier prune
	for _, ns := range s.uploads.Range {
		busy = busy || ns == c.ns
	}

	if busy {
		w.Header().Set("Retry-After", "1")
		s.refuse(w, http.StatusServiceUnavailable, blob.CodeStale, "an earlier run may still write to the repository")
	}

	return !busy
}
