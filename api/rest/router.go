package rest

import (
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"bcm/api/openapi"
	"bcm/api/problem"
)

func init() { gin.SetMode(gin.ReleaseMode) } // in its default mode, gin prints to standard output

// newRouter returns a router without routes. It neither cleans nor redirects paths, because SEP
// sesam servers must get dots and doubled slashes unchanged.
func newRouter() *gin.Engine {
	router := gin.New()
	router.RedirectTrailingSlash = false
	router.HandleMethodNotAllowed = true

	return router
}

// initRouter sets up the middleware of all requests, and the answers to those without a route.
func (a *API) initRouter() {
	a.router = newRouter()
	a.router.Use(a.beginCall, a.measure, step((*Call).recoverPanic), step((*Call).identify))
	a.router.NoRoute(step((*Call).serveUnknownPath))
	a.router.NoMethod(step(func(c *Call) { c.refuse(problem.NoMethod(c.Writer, c.Request)) }))
}

// addRoute serves all methods of a route: first the middleware that checks the request, then handle.
func (a *API) addRoute(r Route, handle func(c *Call)) {
	a.router.Match(r.Methods(), routerPath(r.Path), step(authorise(r)), step(func(c *Call) {
		defer c.recordRead() // also if a download breaks off
		handle(c)
	}))
}

// routerPath returns a route's path in gin's syntax, which the metrics show too: {user} becomes
// :user. {path} matches all paths below, and {object} may be SERVER/NAME, so they get a * instead.
func routerPath(path string) string {
	return strings.NewReplacer("{path}", "*path", "{object}", "*object", "{", ":", "}", "").Replace(path)
}

// ServedRoutes returns the method and the path of everything that the router serves, such as
// "GET /v1/users/{user}".
func (a *API) ServedRoutes() []string {
	var served []string
	for _, r := range a.router.Routes() {
		segments := strings.Split(r.Path, "/")
		for i, s := range segments {
			if name := strings.TrimLeft(s, ":*"); name != s {
				segments[i] = "{" + name + "}"
			}
		}

		served = append(served, r.Method+" "+strings.Join(segments, "/"))
	}

	return served
}

// beginCall creates the call that the following steps share.
func (a *API) beginCall(g *gin.Context) {
	c := &Call{API: a, Writer: g.Writer, gin: g}
	g.Request = g.Request.WithContext(withCall(g.Request.Context(), c))
	c.Request = g.Request
}

// step turns a function of a call into a handler of gin.
func step(do func(c *Call)) gin.HandlerFunc {
	return func(g *gin.Context) { do(CallOf(g.Request.Context())) }
}

// authorise returns the middleware that authenticates the client, and checks its rights and the
// request.
func authorise(r Route) func(c *Call) {
	var queryParams []string
	for _, p := range r.QueryParams() {
		queryParams = append(queryParams, p.Name)
	}

	slices.Sort(queryParams)
	proxied := r.Method == openapi.AnyMethod

	return func(c *Call) {
		if !proxied {
			c.SetHeader("Cache-Control", "no-store")
			c.SetHeader("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
		}

		c.Route = r
		c.Query = c.Request.URL.Query()
		if c.findCurrentState() {
			c.gin.Abort()
			return
		}
		defer c.endWatch()

		switch err := c.checkRequest(queryParams); {
		case err != nil:
			c.refuse(err)
		case !proxied && c.handleRedirectParam():
		case r.leaderOnly:
			c.continueOnLeader()
		default:
			c.gin.Next()
		}

		c.gin.Abort() // or gin would call the handler of a request that is answered already
	}
}

// continueOnLeader runs the handler if this manager leads, and otherwise passes the request on.
func (c *Call) continueOnLeader() {
	err := c.OnLeader(func() error {
		c.gin.Next()
		return nil
	})
	if err != nil {
		c.refuse(err)
	}
}

// serveUnknownPath answers requests for paths that are not in the table of routes. They belong to
// the console, except for those below the API's own prefixes.
func (c *Call) serveUnknownPath() {
	path := c.Request.URL.Path
	belongsToAPI := path == "/v1" || strings.HasPrefix(path, "/v1/") || path == "/sesam"
	if belongsToAPI || c.Console == nil {
		c.refuse(problem.NoPath(c.Request))
		return
	}

	c.gin.Status(http.StatusOK) // gin has prepared 404
	c.Console.ServeHTTP(c.Writer, c.Request)
}
