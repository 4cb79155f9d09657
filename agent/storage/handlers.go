package storage

import (
	"bufio"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
)

// get serves a blob, or its metadata for HEAD.
func (s *Server) get(w http.ResponseWriter, r *http.Request, c blobRequest) {
	asOf, ok := s.parseAsOf(w, r)
	if !ok {
		return
	}

	b, err := s.cfg.Store.GetAsOf(c.ns, c.name, asOf)
	if err != nil {
		s.failRead(w, r, c, err)
		return
	}
	defer func() {
		if err := b.Close(); err != nil {
			s.cfg.Log.Error("could not close a blob", "blob", c.name, "error", err)
		}
	}()

	if r.Method == http.MethodGet {
		offset, length := requestedRange(r, b.Size)
		err := b.Prepare(blob.ContextOf(r), offset, length)
		s.extendDeadline(w)

		if err != nil {
			s.failRead(w, r, c, err)
			return
		}
	}

	setBlobHeaders(w, b.Info)
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	content := struct {
		io.Reader
		io.Seeker
	}{s.cfg.RightOfWay.Reader(r.Context(), b, r.Header.Get(blob.HeaderMove) != ""), b}
	http.ServeContent(&deadlineWriter{w, s, &s.traffic.Out}, r, "", time.Time{}, content)
}

// requestedRange returns the part of a blob that a request asks for in the way of [blob.Client]. For
// any other request it returns the whole blob.
func requestedRange(r *http.Request, size int64) (offset, length int64) {
	var last int64
	_, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &offset, &last)
	if err != nil || offset < 0 || last < offset {
		return 0, size
	}

	return offset, max(0, min(last, size-1)-offset+1)
}

// put stores a blob.
func (s *Server) put(w http.ResponseWriter, r *http.Request, c blobRequest) {
	exclusive := r.Header.Get("If-None-Match") != ""
	offer := backend.Upload{
		Namespace: c.ns,
		Name:      c.name,
		Size:      r.ContentLength,
		Headroom:  r.Header.Get(blob.HeaderHeadroom) != "",
	}

	switch {
	case exclusive && r.Header.Get("If-None-Match") != "*":
		s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, "If-None-Match can only be *")
		return
	case r.ContentLength < 0:
		s.refuse(w, http.StatusLengthRequired, blob.CodeInvalid, "Content-Length is required")
		return
	case r.ContentLength > s.cfg.MaxBlobSize:
		s.refuse(w, http.StatusRequestEntityTooLarge, blob.CodeInvalid,
			"a blob may have at most "+strconv.FormatInt(s.cfg.MaxBlobSize, 10)+" bytes")
		return
	}

	if !readChecksum(r.Header, &offer) {
		s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, blob.HeaderSum+" is required: 64 hexadecimal digits")
		return
	}

	rights := s.cfg.Grants.rights(c.peer, c.ns)
	offer.Quota = s.cfg.Grants.quota(c.ns, rights)
	offer.Purpose = allowedPurpose(r, c.name, rights)
	offer.Replace = !exclusive && rights.has(Delete) && blob.IsReplaceable(c.name)
	info, err := s.cfg.Store.Put(offer, s.cfg.RightOfWay.Reader(r.Context(), &deadlineReader{r.Body, w, s}, false))
	s.extendDeadline(w) // receiving and syncing may have used up the deadline

	if err != nil {
		if errors.Is(err, blob.ErrExists) && exclusive {
			s.refuseExisting(w, http.StatusPreconditionFailed, info)
			return
		}

		s.fail(w, c, err, info)
		return
	}

	setBlobHeaders(w, info)
	w.WriteHeader(http.StatusCreated)
}

// readChecksum gives an upload the checksum of its request, and reports whether there is a valid one.
func readChecksum(header http.Header, offer *backend.Upload) bool {
	quick, err := strconv.ParseUint(header.Get(blob.HeaderQuickSum), 16, 64)
	if err == nil && offer.Name != blob.KeyName { // a store compares the key file before it receives it
		offer.QuickSum = &quick
		return true
	}

	n, err := hex.Decode(offer.Sum[:], []byte(emptyUnlessLength(header.Get(blob.HeaderSum), 64)))

	return err == nil && n == len(offer.Sum)
}

// allowedPurpose returns the purpose of an upload, if the peer may claim it. The removal of a snapshot has no right
// to delete, and stores no data pack.
func allowedPurpose(r *http.Request, name string, rights Rights) blob.Purpose {
	purpose := blob.Purpose(r.Header.Get(blob.HeaderPurpose))
	if rights.has(Delete) || purpose == blob.Deleting && !contents.IsData(blob.Info{Name: name}) {
		return purpose
	}

	return ""
}

// delete deletes a blob. Writers may delete session markers; everything else needs the right to
// delete.
func (s *Server) delete(w http.ResponseWriter, _ *http.Request, c blobRequest) {
	mark := blob.IsSessionMarker(c.name)
	if !mark && !s.authorize(w, c, Delete) {
		return
	}

	if err := s.cfg.Store.Delete(c.ns, c.name, mark); err != nil {
		s.fail(w, c, err, blob.Info{})
		return
	}

	w.WriteHeader(http.StatusNoContent)
}

// parseAsOf returns the as_of parameter, zero if there is none. If it is invalid, it writes the
// response and returns false.
func (s *Server) parseAsOf(w http.ResponseWriter, r *http.Request) (asOf time.Time, ok bool) {
	text := r.URL.Query().Get("as_of")
	if text == "" {
		return time.Time{}, true
	}

	asOf, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, "as_of must be a time in the format of RFC 3339")
		return time.Time{}, false
	}

	return asOf, true
}

// list streams names, sizes and times, then the lost blobs if requested, then an end mark.
func (s *Server) list(w http.ResponseWriter, r *http.Request, c blobRequest) {
	query := r.URL.Query()
	asOf, ok := s.parseAsOf(w, r)
	if !ok || query.Has("settled") && !s.isSettled(w, c) {
		return
	}

	all, err := s.selectBlobs(c.ns, query, asOf)
	if err != nil {
		s.fail(w, c, err, blob.Info{})
		return
	}

	all = leaveOutKnown(all, query, w.Header())
	blob.SortByName(all)

	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	out := bufio.NewWriterSize(&deadlineWriter{w, s, new(atomic.Int64)}, 64<<10)
	enc := json.NewEncoder(out)
	for _, info := range all {
		line := blob.ListingLine{
			Name:    info.Name,
			Size:    info.Size,
			Created: info.Created.UnixNano(),
		}
		if enc.Encode(line) != nil {
			return // disconnected; a client discards a list without its end mark
		}
	}

	n := len(all)
	if query.Has("lost") {
		for _, name := range s.cfg.Store.Lost(c.ns) {
			if enc.Encode(blob.ListingLine{Name: name, Lost: true}) != nil {
				return
			}
			n++
		}
	}

	if enc.Encode(blob.ListingLine{End: true, Count: n}) == nil {
		_ = out.Flush() // an error means that the client has disconnected
	}
}

// selectBlobs returns the blobs that a listing asks for, in any order.
func (s *Server) selectBlobs(ns string, query url.Values, asOf time.Time) (all []blob.Info, err error) {
	if query.Has("expired") {
		expired, err := s.cfg.Store.Expired(ns)
		for _, name := range expired.DataPacks {
			all = append(all, blob.Info{Name: name, Created: time.Unix(0, 0)})
		}

		return all, err
	}

	if store, ok := s.cfg.Store.(backend.UnsortedLister); ok {
		return store.ListUnsorted(ns, query.Get("prefix"), asOf)
	}

	return s.cfg.Store.List(ns, query.Get("prefix"), asOf)
}

// leaveOutKnown shortens a listing by what the client says it knows, and notes that in the header of the response.
func leaveOutKnown(all []blob.Info, query url.Values, header http.Header) []blob.Info {
	digest := func() string { return strconv.FormatUint(blob.Digest(all), 16) }

	if query.Has("unless") && query.Get("unless") == digest() {
		header.Set(blob.HeaderEqual, "true")
		return nil
	}

	since, err := strconv.ParseInt(query.Get("since"), 10, 64)
	if err != nil {
		return all
	}

	header.Set(blob.HeaderDigest, digest())
	return slices.DeleteFunc(all, func(b blob.Info) bool {
		return b.Created.UnixNano() < since && !blob.IsSessionMarker(b.Name)
	})
}

// refuseExisting responds that the name is taken, with the metadata of the existing blob.
func (s *Server) refuseExisting(w http.ResponseWriter, status int, info blob.Info) {
	setBlobHeaders(w, info)
	s.refuse(w, status, blob.CodeExists, "blob "+info.Name+" exists")
}

// fail writes the response for an error of the store.
func (s *Server) fail(w http.ResponseWriter, c blobRequest, err error, info blob.Info) {
	var (
		full        *backend.NoRoomError
		unavailable *backend.UnavailableError
		refused     *backend.RefusedError
	)

	switch {
	case errors.As(err, &unavailable):
		w.Header().Set("Retry-After", "1")
		s.refuse(w, http.StatusServiceUnavailable, blob.CodeFailed, unavailable.Error())
	case errors.As(err, &refused):
		s.cfg.Log.Warn("request refused", "peer", c.peer, "namespace", c.ns, "blob", c.name, "reason", refused)
		s.refuse(w, http.StatusForbidden, blob.CodeForbidden, refused.Error())
	case errors.Is(err, blob.ErrMissing):
		s.refuse(w, http.StatusNotFound, blob.CodeMissing, err.Error())
	case errors.Is(err, blob.ErrExists):
		s.refuseExisting(w, http.StatusConflict, info)
	case errors.Is(err, blob.ErrTooYoung):
		s.refuse(w, http.StatusConflict, blob.CodeYoung, err.Error())
	case errors.Is(err, blob.ErrName), errors.Is(err, blob.ErrInvalid):
		s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, err.Error())
	case errors.As(err, &full):
		s.cfg.Log.Error("no room", "namespace", c.ns, "reason", full.Detail)
		w.Header().Set("Connection", "close") // the rest of the body isn't read
		s.refuse(w, http.StatusInsufficientStorage, full.Code, full.Detail)
	case errors.Is(err, backend.ErrChecksum):
		s.refuse(w, http.StatusBadRequest, blob.CodeChecksum, err.Error())
	case errors.Is(err, io.ErrUnexpectedEOF):
		s.refuse(w, http.StatusBadRequest, blob.CodeChecksum, "the body ended too soon")
	default:
		s.cfg.Log.Error("request failed", "peer", c.peer, "namespace", c.ns, "blob", c.name, "error", err)
		s.refuse(w, http.StatusInternalServerError, blob.CodeFailed, "the storage failed; see its log")
	}
}

// setBlobHeaders sets the headers with a blob's time and checksum.
func setBlobHeaders(w http.ResponseWriter, info blob.Info) {
	w.Header().Set(blob.HeaderCreated, strconv.FormatInt(info.Created.UnixNano(), 10))
	w.Header().Set(blob.HeaderSum, hex.EncodeToString(info.Sum[:]))
	w.Header().Set("ETag", `"`+hex.EncodeToString(info.Sum[:])+`"`)
}

// emptyUnlessLength returns s if it has n bytes, otherwise "".
func emptyUnlessLength(s string, n int) string {
	if len(s) != n {
		return ""
	}
	return s
}

// extendDeadline extends the connection's deadlines by the stall limit. Connections without
// deadlines, as in tests, are left as they are.
func (s *Server) extendDeadline(w http.ResponseWriter) {
	control := http.NewResponseController(w)
	end := time.Now().Add(s.cfg.StallTimeout)
	err := errors.Join(control.SetReadDeadline(end), control.SetWriteDeadline(end))
	if err != nil && !errors.Is(err, http.ErrNotSupported) {
		s.cfg.Log.Debug("setting a deadline", "error", err)
	}
}

// deadlineWriter writes a response and extends the deadline with every write.
type deadlineWriter struct {
	http.ResponseWriter
	server *Server
	count  *atomic.Int64
}

func (w *deadlineWriter) Write(p []byte) (int, error) {
	w.server.extendDeadline(w.ResponseWriter)
	n, err := w.ResponseWriter.Write(p)
	w.count.Add(int64(n))
	return n, err
}

// deadlineReader reads a request body and extends the deadline with every read.
type deadlineReader struct {
	io.ReadCloser
	w      http.ResponseWriter
	server *Server
}

func (r *deadlineReader) Read(p []byte) (int, error) {
	r.server.extendDeadline(r.w)
	n, err := r.ReadCloser.Read(p)
	r.server.traffic.In.Add(int64(n))
	return n, err
}
