package storage

import (
	"errors"
	"io"
	"net/http"

	"bcm/agent/storage/blob"
)

// failRead answers a read that has failed. If the blob is damaged, a client that asks for it gets what
// is left: one changed byte must not take all other files of a pack with it.
func (s *Server) failRead(w http.ResponseWriter, r *http.Request, c blobRequest, failure error) {
	if r.Header.Get(blob.HeaderRemains) == "" || !errors.Is(failure, blob.ErrMissing) {
		s.fail(w, c, failure, blob.Info{})
		return
	}

	offset, length := requestedRange(r, s.cfg.MaxBlobSize)
	remains, err := s.cfg.Store.Remains(r.Context(), c.ns, c.name, offset, length)
	if err != nil {
		s.fail(w, c, err, blob.Info{})
		return
	}
	defer remains.Close()

	s.extendDeadline(w)
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	if r.Header.Get("Range") != "" {
		w.WriteHeader(http.StatusPartialContent)
	}

	if _, err := io.Copy(&deadlineWriter{w, s, &s.traffic.Out}, remains); err != nil {
		panic(http.ErrAbortHandler) // the client must not take the answer for complete
	}
}
