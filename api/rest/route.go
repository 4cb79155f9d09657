package rest

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/fsm/access"
)

// PageParams returns the parameters of lists with a fixed order.
func PageParams() []Param {
	return []Param{
		{"limit", "integer", "Rows per page, at most 1000; default: 100"},
		{"next", "string", "Cursor: the value of next from the previous page"},
	}
}

// Route is one entry of the table of routes.
type Route struct {
	openapi.Route
	approval bool // the change may need the approval of a second user
	Download bool // the answer to a JSON request is a file
	bind     func(a *API, r Route)
}

// Param is a query parameter; see [openapi.Param].
type Param struct{ Name, Kind, Summary string }

func newRoute(method, path string, right access.Right, id, says string, bind func(*API, Route), params []Param) Route {
	r := Route{
		Route: openapi.Route{
			Method:  method,
			Path:    path,
			Right:   right,
			ID:      id,
			Summary: says,
		},
		bind: bind,
	}

	return r.With(params...)
}

// These functions return a route for one HTTP method.

func Get(path string, right access.Right, id, says string, bind func(*API, Route), params ...Param) Route {
	return newRoute(http.MethodGet, path, right, id, says, bind, params)
}

func Post(path string, right access.Right, id, says string, bind func(*API, Route), params ...Param) Route {
	return newRoute(http.MethodPost, path, right, id, says, bind, params)
}

func Put(path string, right access.Right, id, says string, bind func(*API, Route)) Route {
	return newRoute(http.MethodPut, path, right, id, says, bind, nil)
}

func Patch(path string, right access.Right, id, says string, bind func(*API, Route)) Route {
	return newRoute(http.MethodPatch, path, right, id, says, bind, nil)
}

func Delete(path string, right access.Right, id, says string, bind func(*API, Route), params ...Param) Route {
	return newRoute(http.MethodDelete, path, right, id, says, bind, params)
}

// ProxyRoute returns a route that forwards all methods to a SEP sesam server, with their query and
// body. Its path ends in {path}, which matches all paths below.
func ProxyRoute(path string, right access.Right, id, says string, bind func(*API, Route)) Route {
	return newRoute(openapi.AnyMethod, path, right, id, says, bind, nil).Streaming()
}

// With returns the route with more parameters.
func (r Route) With(params ...Param) Route {
	r.Params = slices.Clone(r.Params)
	for _, p := range params {
		r.Params = append(r.Params, openapi.Param(p))
	}
	return r
}

// Requires marks a query parameter that the route requires.
func (r Route) Requires(name string) Route {
	r.Required = name
	return r
}

// Approvable marks a change that may need the approval of a second user.
func (r Route) Approvable() Route {
	r.approval = true
	return r
}

// Streaming marks a route whose request or answer is not JSON, and may be large or take long.
func (r Route) Streaming() Route {
	r.Stream = true
	return r
}

// Operation describes a route for the OpenAPI document.
func (a *API) Operation(r Route, status int) huma.Operation {
	op := a.Document.Operation(r.Route, status)
	op.Metadata = map[string]any{routeKey: r}
	if r.approval {
		op.Responses["202"] = &huma.Response{
			Description: "Nothing has changed yet: another user must grant the request",
			Content: map[string]*huma.MediaType{
				"application/json": {Schema: a.Document.Schema(reflect.TypeFor[Approval]())},
			},
		}
	}

	return op
}

// humaAdapter adds huma's operations to the router, with our middleware.
type humaAdapter struct{ *API }

// Handle adds a route to the router. It implements huma.Adapter.
func (m humaAdapter) Handle(op *huma.Operation, handler func(huma.Context)) {
	r, _ := op.Metadata[routeKey].(Route)
	m.router.add(r, func(c *Call) { handler(humago.NewContext(op, c.Request, c.Writer)) })
}

// ServeHTTP implements huma.Adapter. Only huma's own tests call it.
func (m humaAdapter) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.serve(w, r) }

const routeKey = "route"

// BinaryType is the media type of files and other binary data.
const BinaryType = "application/octet-stream"

// Methods returns the HTTP methods of a route. GET routes also serve HEAD, which load balancers and
// monitors use, unless the answer is a stream.
func (r Route) Methods() []string {
	switch {
	case r.Method == openapi.AnyMethod:
		return proxy.Methods()
	case r.Method == http.MethodGet && !r.Stream:
		return []string{http.MethodGet, http.MethodHead}
	}

	return []string{r.Method}
}

// Body is the input type of huma for a JSON body.
type Body[I any] struct{ Body I }

// optionalBody is the input type of huma for an optional JSON body.
type optionalBody[I any] struct{ Body *I }

func (m *optionalBody[I]) given() *I {
	if m.Body == nil {
		return new(I)
	}
	return m.Body
}

// jsonAnswer is the output type of huma for a JSON body.
type jsonAnswer[O any] struct{ Body O }

type noBody struct{}

// object is an object with an id and an index.
type object interface{ meta() Meta }

// Handle binds a handler for a request without a body.
func Handle[O any](h func(c *Call) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusOK, "", func(c *Call, _ *noBody) (O, error) { return h(c) })
}

// HandleJSON binds a handler for a request with a body.
func HandleJSON[I, O any](h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusOK, "", func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// HandleOptionalJSON is take for an optional body.
func HandleOptionalJSON[I, O any](h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusOK, "", func(c *Call, in *optionalBody[I]) (O, error) { return h(c, in.given()) })
}

// Create binds a handler that creates an object with the path base + id.
func Create[I, O any](base string, h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusCreated, base, func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// CreateNoBody is create for a request without a body.
func CreateNoBody[O any](base string, h func(c *Call) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusCreated, base, func(c *Call, _ *noBody) (O, error) { return h(c) })
}

// StartJob binds a handler that starts a job with the path base + id.
func StartJob[I, O any](base string, h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusAccepted, base, func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// StartJobOptionalJSON is begin for an optional body.
func StartJobOptionalJSON[I, O any](base string, h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return bindJSON(http.StatusAccepted, base, func(c *Call, in *optionalBody[I]) (O, error) {
		return h(c, in.given())
	})
}

// NoContent binds a handler whose answer has no body.
func NoContent(h func(c *Call) error) func(*API, Route) {
	return bindNoContent(func(c *Call, _ *noBody) error { return h(c) })
}

// NoContentJSON is do for a request with a body.
func NoContentJSON[I any](h func(c *Call, in *I) error) func(*API, Route) {
	return bindNoContent(func(c *Call, in *Body[I]) error { return h(c, &in.Body) })
}

func bindNoContent[I any](h func(c *Call, in *I) error) func(*API, Route) {
	return func(a *API, r Route) {
		huma.Register(a.Huma, a.Operation(r, http.StatusNoContent), func(ctx context.Context, in *I) (*noBody, error) {
			c := CallOf(ctx)
			if err := h(c, in); err != nil {
				return nil, c.Refusal(err)
			}
			return &noBody{}, nil
		})
	}
}

// Raw binds a handler that writes the answer itself. kind lists its media types, separated by ", ";
// it is "" for an answer without a body.
func Raw(kind string, h func(c *Call) error) func(*API, Route) {
	return func(a *API, r Route) {
		status := http.StatusOK
		if kind == "" {
			status = http.StatusNoContent
		}

		op := a.Operation(r, status)
		op.Responses[strconv.Itoa(status)] = &huma.Response{Description: r.Summary, Content: openapi.Content(kind)}
		if r.Stream && r.Method == http.MethodPost {
			op.RequestBody = &huma.RequestBody{
				Required: true,
				Content: map[string]*huma.MediaType{
					"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
				},
			}
		}

		a.Document.Add(&op)
		a.addRaw(r, h)
	}
}

// addRaw adds a handler to the router that writes the answer itself, unless it returns an error.
func (a *API) addRaw(r Route, h func(c *Call) error) {
	a.router.add(r, func(c *Call) {
		if err := h(c); err != nil {
			c.refuse(err)
		}
	})
}

// DocumentOnly documents a route that [proxy.Proxy.ServeHTTP] serves instead of the router.
func DocumentOnly(a *API, r Route) {
	op := a.Operation(r, http.StatusOK)
	op.Description = strings.TrimSpace(op.Description +
		" Accepts all methods. Query and body go to the server unchanged, and the response is the server's.")
	a.Document.Add(&op)
}

// Forward binds a handler that forwards requests to a SEP sesam server.
func Forward(h func(c *Call) error) func(*API, Route) {
	return func(a *API, r Route) {
		DocumentOnly(a, r)
		a.addRaw(r, h)
	}
}

// bindJSON binds a handler whose answer is JSON, and sets ETag and Location for it.
func bindJSON[I, O any](status int, base string, h func(c *Call, in *I) (O, error)) func(*API, Route) {
	return func(a *API, r Route) {
		huma.Register(a.Huma, a.Operation(r, status), func(ctx context.Context, in *I) (*jsonAnswer[O], error) {
			c := CallOf(ctx)
			out, err := h(c, in)
			if err != nil {
				return nil, c.Refusal(err)
			}

			c.describe(any(out), base)
			return &jsonAnswer[O]{out}, nil
		})
	}
}

// Refusal converts an error to one that huma writes unchanged.
func (c *Call) Refusal(err error) error {
	if w, ok := errors.AsType[*pendingApproval](err); ok {
		c.SetHeader(ApprovalHeader, w.ID)
		c.SetHeader("Location", "/v1/approvals/"+w.ID)
		return w
	}

	p := problem.Of(c.Logger, c.requestID(), c.redacted(err))
	p.SetHeaders(c.Writer.Header())
	return p
}

// describe sets the headers ETag and Location for an answer.
func (c *Call) describe(out any, base string) {
	object, ok := out.(object)
	if !ok {
		if c.Route.Method == http.MethodGet {
			c.SetHeader("ETag", `W/"`+c.Writer.Header().Get(IndexHeader)+`"`)
		}
		return
	}

	c.SetHeader("ETag", object.meta().etag())
	if base != "" {
		c.SetHeader("Location", base+object.meta().ID)
	}
}
