package rest

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"bcm/api/openapi"
)

// Body is the input type of huma for a JSON body.
type Body[I any] struct{ Body I }

// optionalBody is the input type of huma for an optional JSON body.
type optionalBody[I any] struct{ Body *I }

func (m *optionalBody[I]) orZero() *I {
	if m.Body == nil {
		return new(I)
	}
	return m.Body
}

// jsonAnswer is the output type of huma for a JSON body.
type jsonAnswer[O any] struct{ Body O }

type noBody struct{}

// identified is an answer with an id and an index: one that embeds [Meta].
type identified interface{ meta() Meta }

// Handle binds a handler for a request without a body.
func Handle[O any](h func(c *Call) (O, error)) Binder {
	return bindJSON(http.StatusOK, "", func(c *Call, _ *noBody) (O, error) { return h(c) })
}

// HandleJSON binds a handler for a request with a body.
func HandleJSON[I, O any](h func(c *Call, in *I) (O, error)) Binder {
	return bindJSON(http.StatusOK, "", func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// HandleOptionalJSON is [HandleJSON] for an optional body.
func HandleOptionalJSON[I, O any](h func(c *Call, in *I) (O, error)) Binder {
	return bindJSON(http.StatusOK, "", func(c *Call, in *optionalBody[I]) (O, error) { return h(c, in.orZero()) })
}

// Create binds a handler that creates an object with the path base + id.
func Create[I, O any](base string, h func(c *Call, in *I) (O, error)) Binder {
	return bindJSON(http.StatusCreated, base, func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// CreateNoBody is [Create] for a request without a body.
func CreateNoBody[O any](base string, h func(c *Call) (O, error)) Binder {
	return bindJSON(http.StatusCreated, base, func(c *Call, _ *noBody) (O, error) { return h(c) })
}

// StartJob binds a handler that starts a job with the path base + id.
func StartJob[I, O any](base string, h func(c *Call, in *I) (O, error)) Binder {
	return bindJSON(http.StatusAccepted, base, func(c *Call, in *Body[I]) (O, error) { return h(c, &in.Body) })
}

// StartJobOptionalJSON is [StartJob] for an optional body.
func StartJobOptionalJSON[I, O any](base string, h func(c *Call, in *I) (O, error)) Binder {
	return bindJSON(http.StatusAccepted, base, func(c *Call, in *optionalBody[I]) (O, error) {
		return h(c, in.orZero())
	})
}

// NoContent binds a handler whose answer has no body.
func NoContent(h func(c *Call) error) Binder {
	return bindNoContent(func(c *Call, _ *noBody) error { return h(c) })
}

// NoContentJSON is [NoContent] for a request with a body.
func NoContentJSON[I any](h func(c *Call, in *I) error) Binder {
	return bindNoContent(func(c *Call, in *Body[I]) error { return h(c, &in.Body) })
}

func bindNoContent[I any](h func(c *Call, in *I) error) Binder {
	return func(a *API, r Route) {
		addStepHandler(a, r, func(c *Call, in *I) (any, error) { return nil, h(c, in) })
		huma.Register(a.Huma, a.Operation(r, http.StatusNoContent), func(ctx context.Context, in *I) (*noBody, error) {
			c := CallOf(ctx)
			if err := c.runHandler(func() error { return h(c, in) }); err != nil {
				return nil, c.HumaError(err)
			}
			return &noBody{}, nil
		})
	}
}

// Raw binds a handler that writes the answer itself. mediaTypes are separated by ", ", and are
// "" for an answer without a body.
func Raw(mediaTypes string, h func(c *Call) error) Binder {
	return func(a *API, r Route) {
		status := http.StatusOK
		if mediaTypes == "" {
			status = http.StatusNoContent
		}

		op := a.Operation(r, status)
		content := openapi.Content(mediaTypes)
		op.Responses[strconv.Itoa(status)] = &huma.Response{Description: r.Summary, Content: content}
		if r.Stream && r.Method == http.MethodPost {
			op.RequestBody = binaryBody()
		}

		a.Document.Add(&op)
		a.addRaw(r, h)
	}
}

// addRaw adds a handler to the router that writes the answer itself, unless it returns an error.
func (a *API) addRaw(r Route, h func(c *Call) error) {
	a.addRoute(r, func(c *Call) {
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
func Forward(h func(c *Call) error) Binder {
	return func(a *API, r Route) {
		DocumentOnly(a, r)
		a.addRaw(r, h)
	}
}

// bindJSON binds a handler whose answer is JSON, and sets ETag and Location for it.
func bindJSON[I, O any](status int, base string, h func(c *Call, in *I) (O, error)) Binder {
	return func(a *API, r Route) {
		addStepHandler(a, r, func(c *Call, in *I) (any, error) { return h(c, in) })
		huma.Register(a.Huma, a.Operation(r, status), func(ctx context.Context, in *I) (*jsonAnswer[O], error) {
			c := CallOf(ctx)

			var out O
			err := c.runHandler(func() (err error) {
				out, err = h(c, in)
				return err
			})
			if err != nil {
				return nil, c.HumaError(err)
			}

			c.setObjectHeaders(any(out), base)
			return &jsonAnswer[O]{out}, nil
		})
	}
}

// setObjectHeaders sets the headers ETag and Location for an answer.
func (c *Call) setObjectHeaders(out any, base string) {
	object, ok := out.(identified)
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

// HandleUpload is like [Handle] for a handler that reads a binary body itself.
func HandleUpload[O any](h func(c *Call) (O, error)) Binder {
	return func(a *API, r Route) {
		Handle(h)(a, r)
		a.Huma.OpenAPI().Paths[r.Path].Post.RequestBody = binaryBody()
	}
}

func binaryBody() *huma.RequestBody {
	return &huma.RequestBody{
		Required: true,
		Content: map[string]*huma.MediaType{
			"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
		},
	}
}
