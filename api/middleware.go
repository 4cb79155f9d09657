package api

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
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/access"
)

// These are the names of the API's own headers.
const (
	requestHeader = problem.RequestHeader
	indexHeader   = "Bcm-Index"
	servedHeader  = "Bcm-Served-By"
	leaderHeader  = "Bcm-Leader"
	contactHeader = "Bcm-Last-Contact"
)

// cookieName is the name of the console's session cookie. Browsers accept a cookie with this prefix
// only with Secure, for the path / and for this host alone.
const cookieName = "__Host-bcm"

const (
	maxBody      = 1 << 20
	maxRequestID = 128
	maxPassword  = 1024
	callTimeout  = 15 * time.Second // of requests other than long polls

	lookupTimeout = 2 * time.Second // to ask the leader about an unknown token
)

// Anyone is the right of routes that need no login.
const Anyone = openapi.Anyone

// recover answers a panic with an internal error, so that the manager keeps running.
func (a *API) recover(g *gin.Context) {
	defer func() {
		p := recover()
		if p == nil {
			return
		}
		if err, ok := p.(error); ok && errors.Is(err, http.ErrAbortHandler) {
			panic(p) // a handler closes the connection on purpose
		}
		err := fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		if !g.Writer.Written() {
			a.refuse(g, err)
			return
		}
		a.log.Error("request failed after its answer had begun", "error", err)
		panic(http.ErrAbortHandler)
	}()
	g.Next()
}

// measure counts requests by route.
func (a *API) measure(g *gin.Context) {
	done := a.metrics.Request(g.Request.Method)
	defer func() { done(g.FullPath(), g.Writer.Status()) }()
	g.Next()
}

// identify gives each request an id if it has none, and sets the headers that all answers have.
func (a *API) identify(g *gin.Context) {
	id := g.GetHeader(requestHeader)
	chosen := id != ""
	if !chosen {
		id = pki.NewID()
		g.Request.Header.Set(requestHeader, id)
	}
	h := g.Writer.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	if host, _, _ := strings.Cut(g.Request.Host, ":"); host != "localhost" {
		h.Set("Strict-Transport-Security", "max-age=31536000")
	}
	h.Set(servedHeader, a.Name)
	if chosen && !printable(id) {
		id = pki.NewID()
		g.Request.Header.Set(requestHeader, id)
		h.Set(requestHeader, id)
		a.refuse(g, invalid(requestHeader, "must have 1 to %d printable characters without spaces", maxRequestID))
		return
	}
	h.Set(requestHeader, id)
	g.Set(chosenKey, chosen)
	g.Next()
}

// chosenKey is the key in gin's context for whether the client chose the request id.
const chosenKey = "chosen"

func printable(id string) bool {
	return len(id) <= maxRequestID && !strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' })
}

// notFound answers requests for paths that are not in the table of routes. They belong to the
// console, except for those below the API's own prefixes.
func (a *API) notFound(g *gin.Context) {
	path := g.Request.URL.Path
	if path == "/v1" || strings.HasPrefix(path, "/v1/") || path == "/sesam" || a.Console == nil {
		a.refuse(g, problem.NoPath(g.Request))
		return
	}
	g.Status(http.StatusOK) // gin had set 404; the console decides
	a.Console.ServeHTTP(g.Writer, g.Request)
}

// authorize returns the middleware of a route. It authenticates the client, checks its rights and
// the request, and makes the call that the route's handler gets.
func (a *API) authorize(r route) gin.HandlerFunc {
	var known []string
	for _, p := range r.Query() {
		known = append(known, p.Name)
	}
	slices.Sort(known)
	return func(g *gin.Context) {
		if h := g.Writer.Header(); r.Method != openapi.AnyMethod {
			h.Set("Cache-Control", "no-store")
			h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		}
		c := &call{API: a, gin: g, route: r, query: g.Request.URL.Query()}
		g.Request = g.Request.WithContext(withCall(g.Request.Context(), c))
		defer c.endWatch()

		if err := c.check(known); err != nil {
			a.refuse(g, err)
			return
		}
		if r.Method != openapi.AnyMethod && c.redirected() {
			return
		}
		g.Next()
	}
}

// check checks the origin and the query, authenticates the client, reads the body, and gets a view
// that is as fresh as the client wants it.
func (c *call) check(known []string) error {
	if c.route.Method == openapi.AnyMethod {
		return c.checkProxied()
	}
	if err := c.checkOrigin(c.gin.Request); err != nil {
		return err
	}
	if err := checkQuery(c.query, known); err != nil {
		return err
	}
	if err := c.authenticate(); err != nil {
		return err
	}
	if err := c.readBody(); err != nil {
		return err
	}
	return c.look()
}

// checkProxied is check for requests whose query and body belong to a SEP sesam server.
func (c *call) checkProxied() error {
	r := *c.gin.Request
	if proxy.Changes(&r) { // the origin check lets all GET requests pass
		r.Method = http.MethodPost
	}
	if err := c.checkOrigin(&r); err != nil {
		return err
	}
	if err := c.authenticate(); err != nil {
		return err
	}
	var err error
	c.view, err = c.Cluster.View(c.ctx(), fsm.AtLeast(c.floor))
	return err
}

// checkOrigin refuses changes that a page of another origin makes a browser send.
func (c *call) checkOrigin(r *http.Request) error {
	if c.API.cross.Check(r) != nil {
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
		return invalid(unknown[0], "unknown parameter; this path has no parameters")
	}
	return invalid(unknown[0], "unknown parameter; the parameters are %s", strings.Join(known, ", "))
}

// authenticate identifies the user by the token, and checks the user's right to the route.
func (c *call) authenticate() error {
	if c.route.Right == Anyone {
		return nil
	}
	secret, err := bearer(c.gin.Request)
	if err != nil {
		return err
	}
	view, err := c.API.Cluster.View(c.ctx(), fsm.Local())
	if err != nil {
		return err
	}
	hash := pki.HashSecret(secret)
	token, user, err := c.bearer(view, hash)
	if err != nil && c.limits.Lookup(c.gin.ClientIP()) {
		// Another manager may have just made the token, or this one has not caught up since its
		// start. Only the newest state may refuse it.
		fresh, late := c.settled(lookupTimeout)
		if late != nil {
			return fsm.Errorf(fsm.Unavailable, "the token can't be checked, because this manager can't reach the leader; try again")
		}
		view, c.floor = fresh, fresh.Index
		token, user, err = c.bearer(view, hash)
	}
	if err != nil {
		return err
	}
	c.markUsed(token)
	c.token, c.user, c.access = token, user, view.Access(user)
	if err := c.access.Need(c.route.Right, ""); err != nil {
		return err
	}
	c.startWatch()

	return nil
}

// recheck authenticates the client again in a newer state, and checks the right to the route. A request
// can outlast the session or the right.
func (c *call) recheck(v *fsm.View) (*access.User, access.Access, error) {
	_, user, err := c.bearer(v, c.token.Hash)
	if err != nil {
		return nil, access.Access{}, err
	}
	access := v.Access(user)
	return user, access, access.Need(c.route.Right, "")
}

// bearer returns the token from the Authorization header or the cookie.
func bearer(r *http.Request) (string, error) {
	if h := r.Header.Get("Authorization"); h != "" {
		scheme, secret, _ := strings.Cut(h, " ")
		if !strings.EqualFold(scheme, "Bearer") || secret == "" {
			return "", fsm.Errorf(fsm.Unauthorized, "the Authorization header must read: Bearer TOKEN")
		}
		return strings.TrimSpace(secret), nil
	}
	if cookie, err := r.Cookie(cookieName); err == nil && cookie.Value != "" {
		return cookie.Value, nil
	}
	return "", fsm.Errorf(fsm.Unauthorized, "log in first: POST /v1/login, or send Authorization: Bearer TOKEN")
}

// readBody reads the body of a route that takes JSON, within the server's read timeout. Then it
// removes the timeout, which would end long polls and streams.
func (c *call) readBody() error {
	r := c.gin.Request
	if !c.route.Stream {
		data, err := io.ReadAll(http.MaxBytesReader(c.gin.Writer, r.Body, maxBody))
		if err != nil {
			if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
				return fsm.Errorf(problem.TooLarge, "the body is larger than %d bytes", maxBody)
			}
			return fsm.Errorf(problem.Unreadable, "the request body is incomplete; send it again")
		}
		if err := checkMedia(r, data); err != nil {
			return err
		}
		c.body = data
		r.Body = io.NopCloser(bytes.NewReader(data))
	}
	_ = http.NewResponseController(c.gin.Writer).SetReadDeadline(time.Time{}) // fails only in tests, which have no timeout
	return nil
}

// checkMedia refuses bodies of another type than JSON. It removes capital letters and parameters from
// the type, because huma does not accept them.
func checkMedia(r *http.Request, body []byte) error {
	const wanted = "application/json"
	kind := r.Header.Get("Content-Type")
	if len(body) == 0 || kind == "" {
		return nil
	}
	if media, _, err := mime.ParseMediaType(kind); err != nil || media != wanted {
		return fsm.Errorf(problem.UnsupportedMedia, "the body has the content type %q; send %s", kind, wanted)
	}
	r.Header.Set("Content-Type", wanted)
	return nil
}
