package api

import (
	"net/http"
	"net/url"
	"strings"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

// Paths of the two versions of the API.
const (
	V1 = "/sep/api/"
	V2 = "/sep/api/v2/"
)

// Route is one endpoint.
type Route struct {
	Method string
	Path   string // segments; {x} is a parameter
	Right  access.Right
	Handle func(*Call) (any, error)
}

// Get returns a route for GET.
func Get(path string, right access.Right, handle func(*Call) (any, error)) Route {
	return Route{
		Method: http.MethodGet,
		Path:   path,
		Right:  right,
		Handle: handle,
	}
}

// Post returns a route for POST.
func Post(path string, right access.Right, handle func(*Call) (any, error)) Route {
	return Route{
		Method: http.MethodPost,
		Path:   path,
		Right:  right,
		Handle: handle,
	}
}

// router finds routes by path. http.ServeMux can't be used, because it redirects paths that
// aren't clean, which turns a known client's POST into a GET. This router ignores empty
// segments, so x, x/ and //x are equal, and a parameter may have any characters but an
// unescaped slash.
type router struct {
	routes []Route
	root   *routeNode
}

type routeNode struct {
	literal  map[string]*routeNode
	param    *routeNode
	byMethod map[string]*Route
}

func newRouter(routes []Route) *router {
	rt := &router{routes: routes, root: &routeNode{}}
	for i := range rt.routes {
		rt.root.add(Segments(rt.routes[i].Path), &rt.routes[i])
	}
	return rt
}

func (b *routeNode) add(path []string, r *Route) {
	if len(path) == 0 {
		if b.byMethod == nil {
			b.byMethod = map[string]*Route{}
		}
		b.byMethod[r.Method] = r
		return
	}

	if strings.HasPrefix(path[0], "{") {
		if b.param == nil {
			b.param = &routeNode{}
		}
		b.param.add(path[1:], r)
		return
	}

	if b.literal == nil {
		b.literal = map[string]*routeNode{}
	}

	next := b.literal[path[0]]
	if next == nil {
		next = &routeNode{}
		b.literal[path[0]] = next
	}

	next.add(path[1:], r)
}

// Segments returns the parts of a path between slashes. Empty ones are left out.
func Segments(path string) []string {
	return strings.FieldsFunc(path, func(c rune) bool { return c == '/' })
}

// find returns the route of a request and its parameters. Literal segments take precedence over
// parameters if both have the method: backups/findTasks is not a saveset. HEAD is handled like
// GET; net/http omits the body.
func (rt *router) find(method, escaped string) (*Route, []string, error) {
	if method == http.MethodHead {
		method = http.MethodGet
	}

	path := Segments(escaped)
	for i, s := range path {
		u, err := url.PathUnescape(s)
		if err != nil {
			return nil, nil, apierror.BadRequest("the path has an invalid escape sequence")
		}
		path[i] = u
	}

	r, params, known := rt.root.find(method, path, nil)
	switch {
	case r != nil:
		return r, params, nil
	case known:
		return nil, nil, apierror.WrongMethod(method)
	}

	return nil, nil, apierror.NoEndpoint(escaped)
}

// allowedMethods returns the methods of a path for the header Allow, "" if there is no such
// endpoint.
func (rt *router) allowedMethods(escaped string) string {
	var all []string
	for _, m := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
		if r, _, _ := rt.find(m, escaped); r != nil { //nolint:errcheck // a nil route says the same
			all = append(all, m)
		}
	}

	if all == nil {
		return ""
	}

	return strings.Join(append(all, http.MethodOptions), ", ")
}

func (b *routeNode) find(method string, path, params []string) (r *Route, found []string, known bool) {
	if len(path) == 0 {
		return b.byMethod[method], params, len(b.byMethod) > 0
	}

	if next := b.literal[path[0]]; next != nil {
		r, found, known = next.find(method, path[1:], params)
		if r != nil {
			return r, found, true
		}
	}

	if b.param != nil {
		r, found, also := b.param.find(method, path[1:], append(params[:len(params):len(params)], path[0]))
		return r, found, known || also
	}

	return nil, nil, known
}

// StandardRoutes returns the calls that all resources have. see is the right required for reading,
// edit for changes.
func StandardRoutes(d *table.Schema, see, edit access.Right) []Route {
	base := V2 + d.Name
	return []Route{
		Get(base, see, func(c *Call) (any, error) { return c.List(d) }),
		Get(base+"/{key}", see, func(c *Call) (any, error) { return c.Get(d, c.Params[0]) }),
		Post(base+"/find", see, func(c *Call) (any, error) { return c.Find(d) }),
		Post(base+"/create", edit, func(c *Call) (any, error) { return c.Create(d) }),
		Post(base+"/update", edit, func(c *Call) (any, error) { return c.Update(d) }),
		Post(base+"/delete", edit, func(c *Call) (any, error) { return c.Remove(d) }),
		Post(base+"/deleteByEntity", edit, func(c *Call) (any, error) { return c.Remove(d) }),
	}
}
