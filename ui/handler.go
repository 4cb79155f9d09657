package ui

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
)

// noncePlaceholder is the placeholder in the page that is replaced by the nonce of the response.
// The build inserts it (vite.config.ts, html.cspNonce).
const noncePlaceholder = "BCM_NONCE"

// securityPolicy is the Content-Security-Policy. It allows only files of the console itself and no
// inline scripts. The nonce lets the component library add its style elements. No site may
// embed the console in a frame.
const securityPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-%s'; " +
	"img-src 'self' data:; font-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

// prefixHeader names the request header with the path below which a reverse proxy serves the
// console, such as /backup. The caller has checked it.
const prefixHeader = "X-Forwarded-Prefix"

// Handler returns a handler that serves the console. It answers GET and HEAD for the console's
// files, and sends the page for every other path, because the page does its own routing. Paths
// below /v1 and missing files below /assets return 404. The handler is safe for concurrent
// use.
//
// Handler panics if the files in the binary can't be read, which only a broken build can
// cause.
func Handler() http.Handler {
	tree, err := consoleFiles()
	if err != nil {
		panic(fmt.Sprintf("ui: embedded console: %v", err))
	}

	files, err := readFiles(tree)
	if err != nil {
		panic(fmt.Sprintf("ui: embedded console: %v", err))
	}

	return &site{files: files}
}

// site serves the files of one build of the console.
type site struct {
	files map[string]*file
}

// ServeHTTP implements [http.Handler].
func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	setSecurityHeaders(w.Header())
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
		return
	}

	name := strings.TrimPrefix(path.Clean("/"+r.URL.Path), "/")
	f, found := s.files[name]
	switch {
	case found && name != indexPage:
		serveFile(w, r, f, strings.HasPrefix(name, "assets/"))
	case isWithin(name, "assets"), isWithin(name, "v1"):
		http.Error(w, "not found", http.StatusNotFound)
	default:
		s.servePage(w, r)
	}
}

// isWithin reports whether name is dir or is inside it.
func isWithin(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// setSecurityHeaders sets the security headers of every response.
func setSecurityHeaders(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Referrer-Policy", "no-referrer")
}

// servePage sends the page with a new nonce. Caches must not store it for that reason.
func (s *site) servePage(w http.ResponseWriter, r *http.Request) {
	nonce := rand.Text()
	body, err := s.files[indexPage].body(identity)
	if err != nil {
		http.Error(w, "the page cannot be read", http.StatusInternalServerError)
		return
	}

	h := w.Header()
	h.Set("Content-Security-Policy", fmt.Sprintf(securityPolicy, nonce))
	h.Set("Cache-Control", "no-store")
	body = bytes.ReplaceAll(body, []byte(noncePlaceholder), []byte(nonce))

	// The page is served for paths of any depth, so its links must not be relative.
	body = bytes.ReplaceAll(body, []byte(`="./`), []byte(`="`+r.Header.Get(prefixHeader)+"/"))
	send(w, r, s.files[indexPage].contentType, body)
}

// serveFile sends a file in the best encoding that the client accepts. Names of assets contain
// a hash of their content, so clients may cache them forever. Other files are revalidated each
// time, which costs one 304 response.
func serveFile(w http.ResponseWriter, r *http.Request, f *file, immutable bool) {
	encoding := chooseEncoding(r.Header.Get("Accept-Encoding"), f.encodings)
	h := w.Header()
	if immutable {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	} else {
		h.Set("Cache-Control", "no-cache")
	}

	if len(f.encodings) > 0 {
		h.Set("Vary", "Accept-Encoding")
	}

	h.Set("ETag", f.etags[encoding])
	if matchesETag(r.Header.Get("If-None-Match"), f.etags[encoding]) {
		w.WriteHeader(http.StatusNotModified)
		return
	}

	body, err := f.body(encoding)
	if err != nil {
		http.Error(w, "the file cannot be read", http.StatusInternalServerError)
		return
	}

	if encoding != identity {
		h.Set("Content-Encoding", encoding)
	}

	send(w, r, f.contentType, body)
}

// matchesETag reports whether the client already has this version of the file (weak comparison,
// RFC 9110, section 13.1.2).
func matchesETag(header, tag string) bool {
	for have := range strings.SplitSeq(header, ",") {
		have = strings.TrimPrefix(strings.TrimSpace(have), "W/")
		if have == "*" || have == tag {
			return true
		}
	}

	return false
}

func send(w http.ResponseWriter, r *http.Request, contentType string, body []byte) {
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(http.StatusOK)

	if r.Method != http.MethodHead {
		_, _ = w.Write(body) // an error means that the client disconnected
	}
}
