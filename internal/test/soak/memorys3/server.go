package memorys3

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Fault is a way in which the server misbehaves.
type Fault string

// The faults.
const (
	Healthy     Fault = ""
	Denied      Fault = "403"
	NotFound    Fault = "404" // for each third read of an object
	Unavailable Fault = "503"
	Throttled   Fault = "throttled"   // each third request, in the words of Wasabi
	OverQuota   Fault = "over quota"  // for uploads, in the words of Garage
	Capped      Fault = "capped"      // for downloads, in the words of Backblaze
	ShortLists  Fault = "short lists" // each third list lacks its second half
)

const (
	versionHeader   = "X-Amz-Version-Id"
	lockModeHeader  = "X-Amz-Object-Lock-Mode"
	lockUntilHeader = "X-Amz-Object-Lock-Retain-Until-Date"
)

// Server is the handler of the bucket. The zero value is an empty one.
type Server struct {
	mu       sync.Mutex
	objects  map[string][]*version // oldest first
	lastID   int
	fault    Fault
	requests int
}

type version struct {
	header   http.Header
	data     []byte
	modified time.Time
	isMarker bool // of a deletion
}

func (v *version) id() string { return v.header.Get(versionHeader) }

func (v *version) lockedUntil() time.Time {
	until, _ := time.Parse(time.RFC3339, v.header.Get(lockUntilHeader)) // zero without a lock
	return until
}

// refusal is an error answer.
type refusal struct {
	status        int
	Code, Message string
}

var (
	missing = &refusal{http.StatusNotFound, "NoSuchKey", "The key does not exist."}
	locked  = &refusal{http.StatusForbidden, "AccessDenied", "The object is protected by object lock."}
)

// SetFault makes the server misbehave from now on.
func (s *Server) SetFault(f Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.fault = f
}

// Objects returns the newest content of each key.
func (s *Server) Objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()

	all := make(map[string][]byte)
	for key, versions := range s.objects {
		for _, v := range versions {
			if !v.isMarker {
				all[key] = v.data
			}
		}
	}

	return all
}

// Damage changes the content of an object in spite of its lock, or removes it if data is nil.
func (s *Server) Damage(key string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, v := range s.objects[key] {
		v.data = data
	}
	if data == nil {
		delete(s.objects, key)
	}
}

// ServeHTTP answers a request for the path /BUCKET/KEY.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}

	// The answer is sent without the lock, because its receiver may be frozen.
	answer, refused := s.answer(r, body)
	if refused != nil {
		w.WriteHeader(refused.status)
		_ = xml.NewEncoder(w).EncodeElement(refused, xml.StartElement{Name: xml.Name{Local: "Error"}})
		return
	}

	maps.Copy(w.Header(), answer.header)
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		http.ServeContent(w, r, "", answer.modified, bytes.NewReader(answer.data))
	}
}

func (s *Server) answer(r *http.Request, body []byte) (version, *refusal) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.requests++
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	query := r.URL.Query()
	found := s.find(key, query.Get("versionId"))

	switch refused := s.refusalByFault(r, key); {
	case refused != nil:
		return version{}, refused
	case query.Has("lifecycle"):
		return version{}, &refusal{http.StatusNotFound, "NoSuchLifecycleConfiguration", "There are no rules."}
	case query.Has("object-lock"):
		return document("ObjectLockConfiguration", struct{ ObjectLockEnabled string }{"Enabled"}), nil
	case key == "":
		return s.list(query), nil
	case r.Method == http.MethodDelete:
		return version{}, s.remove(key, query.Has("versionId"), found)
	case r.Method == http.MethodPut && !query.Has("retention"):
		return s.put(key, r.Header, body, found)
	case found == nil || found.isMarker || s.strikes(NotFound):
		return version{}, missing
	case query.Has("retention"):
		return found.retention(body)
	}

	return version{
		header:   found.header.Clone(),
		data:     found.data,
		modified: found.modified,
	}, nil
}

// refusalByFault returns the answer that the present fault gives to a request, or nil.
func (s *Server) refusalByFault(r *http.Request, key string) *refusal {
	switch {
	case s.fault == Denied:
		return &refusal{http.StatusForbidden, "AccessDenied", "Access denied."}
	case s.fault == Unavailable:
		return &refusal{http.StatusServiceUnavailable, "ServiceUnavailable", "Try again."}
	case s.strikes(Throttled):
		return &refusal{http.StatusForbidden, "RequestRateLimitExceeded", "Too many requests."}
	case s.fault == OverQuota && r.Method == http.MethodPut && !r.URL.Query().Has("retention"):
		return &refusal{http.StatusForbidden, "AccessDenied", "Forbidden: Bucket size quota is reached"}
	case s.fault == Capped && key != "" && r.Method != http.MethodPut && r.Method != http.MethodDelete:
		return &refusal{http.StatusForbidden, "AccessDenied", "Cannot download file, download bandwidth cap exceeded."}
	}

	return nil
}

func (s *Server) strikes(f Fault) bool { return s.fault == f && s.requests%3 == 0 }

// find returns a version of a key, the newest for the id "", or nil.
func (s *Server) find(key, id string) *version {
	for _, v := range slices.Backward(s.objects[key]) {
		if id == "" || v.id() == id {
			return v
		}
	}

	return nil
}

func (s *Server) put(key string, header http.Header, body []byte, current *version) (version, *refusal) {
	sum := sha256.Sum256(body)
	wantSum, wantETag := header.Get("X-Amz-Checksum-Sha256"), header.Get("If-Match")
	exists := current != nil && !current.isMarker

	switch {
	case wantSum != "" && wantSum != base64.StdEncoding.EncodeToString(sum[:]):
		return version{}, &refusal{http.StatusBadRequest, "BadDigest", "The checksum is wrong."}
	case wantETag != "" && !exists:
		return version{}, missing
	case header.Get("If-None-Match") != "" && exists, wantETag != "" && wantETag != current.header.Get("Etag"):
		return version{}, &refusal{http.StatusPreconditionFailed, "PreconditionFailed", "The condition is false."}
	}

	v := &version{header: header.Clone(), data: body}
	maps.DeleteFunc(v.header, func(name string, _ []string) bool {
		return !strings.HasPrefix(name, "X-Amz-Meta-") && !strings.HasPrefix(name, "X-Amz-Object-Lock-")
	})
	v.header.Set("Etag", fmt.Sprintf(`"%x"`, md5.Sum(body)))
	s.add(key, v)

	return version{header: v.header.Clone()}, nil
}

func (s *Server) add(key string, v *version) {
	if s.objects == nil {
		s.objects = make(map[string][]*version)
	}

	s.lastID++
	v.header.Set(versionHeader, strconv.Itoa(s.lastID))
	v.modified = time.Now().UTC()
	s.objects[key] = append(s.objects[key], v)
}

func (s *Server) remove(key string, oneVersion bool, v *version) *refusal {
	switch {
	case !oneVersion:
		s.add(key, &version{header: http.Header{}, isMarker: true})
	case v == nil:
	case v.lockedUntil().After(time.Now()):
		return locked
	default:
		s.objects[key] = slices.DeleteFunc(s.objects[key], func(other *version) bool { return other == v })
	}

	return nil
}

// retention returns the lock, and first extends it if there is a request to do so.
func (v *version) retention(request []byte) (version, *refusal) {
	var lock struct {
		Mode            string
		RetainUntilDate time.Time
	}

	if xml.Unmarshal(request, &lock) == nil {
		if lock.RetainUntilDate.Before(v.lockedUntil()) {
			return version{}, locked
		}

		v.header.Set(lockModeHeader, lock.Mode)
		v.header.Set(lockUntilHeader, lock.RetainUntilDate.Format(time.RFC3339))
	}

	lock.Mode, lock.RetainUntilDate = v.header.Get(lockModeHeader), v.lockedUntil()
	return document("Retention", lock), nil
}

func document(root string, content any) version {
	var text bytes.Buffer
	if err := xml.NewEncoder(&text).EncodeElement(content, xml.StartElement{Name: xml.Name{Local: root}}); err != nil {
		panic(err) // the documents are types of this package
	}

	return version{data: text.Bytes()}
}
