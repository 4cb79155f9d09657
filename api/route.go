package api

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humagin"
	"github.com/gin-gonic/gin"

	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/fsm/access"
)

// route is one entry of the table of routes.
type route struct {
	openapi.Route
	approval bool // the change may need the approval of a second user
	download bool // the answer to a JSON request is a file
	bind     func(a *API, r route)
}

// param is a query parameter; see [openapi.Param].
type param struct{ Name, Kind, Says string }

func newRoute(method, path string, right access.Right, id, says string, bind func(*API, route), params []param) route {
	r := route{Route: openapi.Route{Method: method, Path: path, Right: right, ID: id, Says: says}, bind: bind}
	return r.with(params...)
}

// These functions return a route for one HTTP method.

func get(path string, right access.Right, id, says string, bind func(*API, route), params ...param) route {
	return newRoute(http.MethodGet, path, right, id, says, bind, params)
}

func post(path string, right access.Right, id, says string, bind func(*API, route), params ...param) route {
	return newRoute(http.MethodPost, path, right, id, says, bind, params)
}

func put(path string, right access.Right, id, says string, bind func(*API, route)) route {
	return newRoute(http.MethodPut, path, right, id, says, bind, nil)
}

func patch(path string, right access.Right, id, says string, bind func(*API, route)) route {
	return newRoute(http.MethodPatch, path, right, id, says, bind, nil)
}

func del(path string, right access.Right, id, says string, bind func(*API, route), params ...param) route {
	return newRoute(http.MethodDelete, path, right, id, says, bind, params)
}

// forwarded returns a route that forwards all methods to a SEP sesam server, with their query and
// body. Its path ends in {path}, which matches all paths below.
func forwarded(path string, right access.Right, id, says string, bind func(*API, route)) route {
	return newRoute(openapi.AnyMethod, path, right, id, says, bind, nil).streaming()
}

// with returns the route with more parameters.
func (r route) with(params ...param) route {
	r.Params = slices.Clone(r.Params)
	for _, p := range params {
		r.Params = append(r.Params, openapi.Param(p))
	}
	return r
}

// requires marks a query parameter that the route requires.
func (r route) requires(name string) route {
	r.Required = name
	return r
}

// approvable marks a change that may need the approval of a second user.
func (r route) approvable() route {
	r.approval = true
	return r
}

// streaming marks a route whose request or answer is not JSON, and may be large or take long.
func (r route) streaming() route {
	r.Stream = true
	return r
}

// operation describes a route for the OpenAPI document.
func (a *API) operation(r route, status int) huma.Operation {
	op := a.document.Operation(r.Route, status)
	op.Metadata = map[string]any{routeKey: r}
	if r.approval {
		op.Responses["202"] = &huma.Response{Description: "Nothing has changed yet: another user must grant the request", Content: map[string]*huma.MediaType{
			"application/json": {Schema: a.document.Schema(reflect.TypeFor[Approval]())},
		}}
	}
	return op
}

// mount adds huma's operations to the router, with our middleware.
type mount struct{ *API }

// Handle adds a route to the router. It implements huma.Adapter.
func (m mount) Handle(op *huma.Operation, handler func(huma.Context)) {
	r, _ := op.Metadata[routeKey].(route)
	for _, method := range r.methods() {
		m.engine.Handle(method, ginPath(op.Path), m.authorize(r), func(g *gin.Context) {
			handler(humagin.NewContext(op, g))
		})
	}
}

// ServeHTTP implements huma.Adapter. Only huma's own tests call it.
func (m mount) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.engine.ServeHTTP(w, r) }

const routeKey = "route"

// binaryType is the media type of files and other binary data.
const binaryType = "application/octet-stream"

// methods returns the HTTP methods of a route. GET routes also serve HEAD, which load balancers and
// monitors use, unless the answer is a stream.
func (r route) methods() []string {
	switch {
	case r.Method == openapi.AnyMethod:
		return proxy.Methods()
	case r.Method == http.MethodGet && !r.Stream:
		return []string{http.MethodGet, http.MethodHead}
	}
	return []string{r.Method}
}

// ginPath converts a path to gin's syntax: {user} to :user, and {path} to *path.
func ginPath(path string) string {
	path = strings.Replace(path, "{path}", "*path", 1)
	return strings.NewReplacer("{", ":", "}", "").Replace(path)
}

// body is the input type of huma for a JSON body.
type body[I any] struct{ Body I }

// maybe is the input type of huma for an optional JSON body.
type maybe[I any] struct{ Body *I }

func (m *maybe[I]) given() *I {
	if m.Body == nil {
		return new(I)
	}
	return m.Body
}

// answer is the output type of huma for a JSON body.
type answer[O any] struct{ Body O }

type none struct{}

// shown is an object with an id and an index.
type shown interface{ meta() Meta }

// read binds a handler for a request without a body.
func read[O any](h func(c *call) (O, error)) func(*API, route) {
	return serve(http.StatusOK, "", func(c *call, _ *none) (O, error) { return h(c) })
}

// take binds a handler for a request with a body.
func take[I, O any](h func(c *call, in *I) (O, error)) func(*API, route) {
	return serve(http.StatusOK, "", func(c *call, in *body[I]) (O, error) { return h(c, &in.Body) })
}

// takeMaybe is take for an optional body.
func takeMaybe[I, O any](h func(c *call, in *I) (O, error)) func(*API, route) {
	return serve(http.StatusOK, "", func(c *call, in *maybe[I]) (O, error) { return h(c, in.given()) })
}

// create binds a handler that creates an object with the path base + id.
func create[I, O any](base string, h func(c *call, in *I) (O, error)) func(*API, route) {
	return serve(http.StatusCreated, base, func(c *call, in *body[I]) (O, error) { return h(c, &in.Body) })
}

// repeat is create for a request without a body.
func repeat[O any](base string, h func(c *call) (O, error)) func(*API, route) {
	return serve(http.StatusCreated, base, func(c *call, _ *none) (O, error) { return h(c) })
}

// begin binds a handler that starts a job with the path base + id.
func begin[I, O any](base string, h func(c *call, in *I) (O, error)) func(*API, route) {
	return serve(http.StatusAccepted, base, func(c *call, in *body[I]) (O, error) { return h(c, &in.Body) })
}

// beginMaybe is begin for an optional body.
func beginMaybe[I, O any](base string, h func(c *call, in *I) (O, error)) func(*API, route) {
	return serve(http.StatusAccepted, base, func(c *call, in *maybe[I]) (O, error) { return h(c, in.given()) })
}

// do binds a handler whose answer has no body.
func do(h func(c *call) error) func(*API, route) {
	return done(func(c *call, _ *none) error { return h(c) })
}

// doWith is do for a request with a body.
func doWith[I any](h func(c *call, in *I) error) func(*API, route) {
	return done(func(c *call, in *body[I]) error { return h(c, &in.Body) })
}

func done[I any](h func(c *call, in *I) error) func(*API, route) {
	return func(a *API, r route) {
		huma.Register(a.huma, a.operation(r, http.StatusNoContent), func(ctx context.Context, in *I) (*none, error) {
			c := callOf(ctx)
			if err := h(c, in); err != nil {
				return nil, c.refusal(err)
			}
			return &none{}, nil
		})
	}
}

// plain binds a handler that writes the answer itself. kind lists its media types, separated by ", "; it is
// "" for an answer without a body.
func plain(kind string, h func(c *call) error) func(*API, route) {
	return func(a *API, r route) {
		status := http.StatusOK
		if kind == "" {
			status = http.StatusNoContent
		}
		op := a.operation(r, status)
		op.Responses[strconv.Itoa(status)] = &huma.Response{Description: r.Says, Content: openapi.Content(kind)}
		if r.Stream && r.Method == http.MethodPost {
			op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
				"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
			}}
		}
		a.document.Add(&op)
		mount{a}.Handle(&op, func(ctx huma.Context) {
			c := callOf(ctx.Context())
			if err := h(c); err != nil {
				a.refuse(c.gin, err)
			}
		})
	}
}

// passing documents a route that [proxy.Proxy.ServeHTTP] serves instead of the router.
func passing(a *API, r route) {
	op := a.operation(r, http.StatusOK)
	op.Description = strings.TrimSpace(op.Description + " Accepts all methods. Query and body go to the server unchanged, and the response is the server's.")
	a.document.Add(&op)
}

// through binds a handler that forwards requests to a SEP sesam server.
func through(h func(c *call) error) func(*API, route) {
	return func(a *API, r route) {
		passing(a, r)
		for _, method := range r.methods() {
			a.engine.Handle(method, ginPath(r.Path), a.authorize(r), func(g *gin.Context) {
				c := callOf(g.Request.Context())
				if err := h(c); err != nil {
					a.refuse(g, err)
				}
			})
		}
	}
}

// serve binds a handler whose answer is JSON, and sets ETag and Location for it.
func serve[I, O any](status int, base string, h func(c *call, in *I) (O, error)) func(*API, route) {
	return func(a *API, r route) {
		huma.Register(a.huma, a.operation(r, status), func(ctx context.Context, in *I) (*answer[O], error) {
			c := callOf(ctx)
			out, err := h(c, in)
			if err != nil {
				return nil, c.refusal(err)
			}
			c.describe(any(out), base)
			return &answer[O]{out}, nil
		})
	}
}

// refusal converts an error to one that huma writes unchanged.
func (c *call) refusal(err error) error {
	if w, ok := errors.AsType[*waitsFor](err); ok {
		c.gin.Header(approvalHeader, w.ID)
		c.gin.Header("Location", "/v1/approvals/"+w.ID)
		return w
	}
	p := problem.Of(c.log, c.requestID(), c.redacted(err))
	p.SetHeaders(c.gin.Writer.Header())
	return p
}

// describe sets the headers ETag and Location for an answer.
func (c *call) describe(out any, base string) {
	object, ok := out.(shown)
	if !ok {
		if c.route.Method == http.MethodGet {
			c.gin.Header("ETag", `W/"`+c.gin.Writer.Header().Get(indexHeader)+`"`)
		}
		return
	}
	c.gin.Header("ETag", object.meta().etag())
	if base != "" {
		c.gin.Header("Location", base+object.meta().ID)
	}
}
