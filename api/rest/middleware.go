package rest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/pki"
)

// These are the names of the API's own headers.
const (
	IndexHeader       = "Bcm-Index"
	ServedByHeader    = "Bcm-Served-By"
	LeaderHeader      = "Bcm-Leader"
	lastContactHeader = "Bcm-Last-Contact"
)

// CookieName is the name of the console's session cookie. Browsers accept a cookie with this prefix
// only with Secure, for the path / and for this host alone.
const CookieName = "__Host-bcm"

// These limit the size of requests, in bytes.
const (
	MaxBody      = 1 << 20
	maxBulkBody  = 8 << 20 // see [Route.Bulk]
	MaxPassword  = 1024
	maxRequestID = 128
)

// These limit how long a call waits for the cluster.
const (
	CallTimeout   = 15 * time.Second // of requests other than long polls
	LookupTimeout = 2 * time.Second  // to ask the leader about an unknown token
)

// measure counts the request in the metrics, under the path of its route.
func (a *API) measure(g *gin.Context) {
	done := a.Metrics.StartRequest(g.Request.Method)
	route := strings.Replace(g.FullPath(), "*object", ":object", 1) // as released
	defer func() { done(route, g.Writer.Status()) }()

	g.Next()
}

// recoverPanic runs the following steps. It answers a panic with an internal error, so that the
// manager keeps running.
func (c *Call) recoverPanic() {
	defer func() {
		if p := recover(); p != nil {
			c.gin.Abort()
			c.answerPanic(p)
		}
	}()

	c.gin.Next()
}

func (c *Call) answerPanic(p any) {
	err, ok := p.(error)
	if ok && errors.Is(err, http.ErrAbortHandler) {
		panic(p) // a handler closes the connection on purpose
	}

	err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
	if !c.gin.Writer.Written() {
		c.refuse(err)
		return
	}

	c.Logger.Error("request failed after its answer had begun", "error", err)
	panic(http.ErrAbortHandler)
}

// identify sets the headers that all answers have, among them the id of the request.
func (c *Call) identify() {
	c.SetHeader("X-Content-Type-Options", "nosniff")
	c.SetHeader("Referrer-Policy", "no-referrer")
	c.SetHeader(ServedByHeader, c.Name)

	if host, _, _ := strings.Cut(c.Request.Host, ":"); host != "localhost" {
		c.SetHeader("Strict-Transport-Security", "max-age=31536000")
	}

	if err := c.assignRequestID(); err != nil {
		c.refuse(err)
		c.gin.Abort()
	}
}

// assignRequestID gives the request an id if it has no valid one, and repeats the id in the
// response. It returns an error if the client sent an invalid id.
func (c *Call) assignRequestID() error {
	sent := c.requestID()
	c.hasClientRequestID = isValidRequestID(sent)
	if !c.hasClientRequestID {
		c.Request.Header.Set(problem.RequestHeader, pki.NewID())
	}

	c.SetHeader(problem.RequestHeader, c.requestID())
	if sent != "" && !c.hasClientRequestID {
		return Invalid(problem.RequestHeader, "must have 1 to %d printable characters without spaces", maxRequestID)
	}

	return nil
}

func isValidRequestID(id string) bool {
	unprintable := func(r rune) bool { return r <= ' ' || r > '~' }
	return id != "" && len(id) <= maxRequestID && !strings.ContainsFunc(id, unprintable)
}

// checkRequest checks the origin and the query, authenticates the client, reads the body, and gets
// a view that is as fresh as the client wants it.
func (c *Call) checkRequest(known []string) error {
	if c.Route.Method == openapi.AnyMethod {
		return c.checkProxied()
	}
	if err := c.checkOrigin(c.Request); err != nil {
		return err
	}
	err := checkQuery(c.Query, known)
	if err != nil && !c.Route.anyQuery {
		return err
	}
	if err := c.authenticate(); err != nil {
		return err
	}
	if err := c.readBody(); err != nil {
		return err
	}

	return c.loadView()
}

// checkProxied is checkRequest for requests whose query and body belong to a SEP sesam server.
func (c *Call) checkProxied() error {
	r := *c.Request
	if proxy.MayChangeServer(&r) { // the origin check lets all GET requests pass
		r.Method = http.MethodPost
	}
	if err := c.checkOrigin(&r); err != nil {
		return err
	}
	if err := c.authenticate(); err != nil {
		return err
	}

	var err error
	c.View, err = c.Cluster.View(c.Context(), fsm.AtLeast(c.minIndex))
	return err
}

// checkOrigin refuses changes that a page of another origin makes a browser send.
func (c *Call) checkOrigin(r *http.Request) error {
	if c.API.crossOrigin.Check(r) != nil {
		return fsm.Errorf(fsm.Denied, "requests from web pages of another origin are not allowed")
	}
	return nil
}

// checkQuery refuses query parameters that the route does not have.
func checkQuery(query url.Values, known []string) error {
	var unknown []string
	for name := range query {
		if !slices.Contains(known, name) {
			unknown = append(unknown, name)
		}
	}

	if len(unknown) == 0 {
		return nil
	}

	slices.Sort(unknown)
	if len(known) == 0 {
		return Invalid(unknown[0], "unknown parameter; this path has no parameters")
	}

	return Invalid(unknown[0], "unknown parameter; the parameters are %s", strings.Join(known, ", "))
}

// readBody reads the body of a route that takes JSON, within the server's read timeout. Then it
// removes the timeout, which would end long polls and streams.
func (c *Call) readBody() error {
	r := c.Request
	limit, err := c.bodyLimit()
	if err != nil {
		return err
	}

	if !c.Route.Stream {
		data, err := io.ReadAll(http.MaxBytesReader(c.Writer, r.Body, limit))
		if err != nil {
			if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
				return fsm.Errorf(problem.TooLarge, "the body is larger than %d bytes", limit)
			}
			return fsm.Errorf(problem.Unreadable, "the request body is incomplete; send it again")
		}

		if err := checkMediaType(r, data); err != nil {
			return err
		}

		c.body = data
		r.Body = io.NopCloser(bytes.NewReader(data))
	}

	// This fails only in tests, whose connections have no deadlines.
	_ = http.NewResponseController(c.Writer).SetReadDeadline(time.Time{})
	return nil
}

// bodyLimit returns how many bytes the user may send.
func (c *Call) bodyLimit() (int64, error) {
	if !c.Route.bulk {
		return MaxBody, nil
	}

	changing := []fsm.Right{fsm.DataWrite, fsm.GroupsWrite, fsm.UsersWrite, fsm.ClusterWrite, fsm.NodesWrite}
	if !slices.ContainsFunc(changing, c.Access.May) {
		return 0, c.Access.Need(fsm.DataWrite, "")
	}

	return maxBulkBody, nil
}

// checkMediaType refuses bodies of another type than JSON. It removes capital letters and
// parameters from the type, because huma does not accept them.
func checkMediaType(r *http.Request, body []byte) error {
	const wanted = "application/json"
	kind := r.Header.Get("Content-Type")
	if len(body) == 0 || kind == "" {
		return nil
	}

	media, _, err := mime.ParseMediaType(kind)
	if err != nil || media != wanted {
		return fsm.Errorf(problem.UnsupportedMedia, "the body has the content type %q; send %s", kind, wanted)
	}

	r.Header.Set("Content-Type", wanted)
	return nil
}
