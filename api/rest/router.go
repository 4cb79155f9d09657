package rest

import (
	"fmt"
	"slices"
	"strings"
)

// router finds the endpoint for a method and a path. [http.ServeMux] can't do this job: it
// redirects paths with dots or doubled slashes, and SEP sesam servers must get those unchanged.
//
// The router compares the decoded path. A literal segment takes precedence over a parameter.
type router struct {
	methods  []string            // in the order of their first use, which the Allow header keeps
	roots    map[string]*segment // by method
	patterns []string            // method and path of each endpoint
}

// endpoint is a route as the router serves it.
type endpoint struct {
	route       Route
	label       string   // of the route in metrics
	queryParams []string // names, sorted
	handle      func(c *Call)
}

// segment is a node in the tree of paths. It stands for the text between two slashes.
type segment struct {
	literals map[string]*segment
	param    *segment  // matches any one segment
	endpoint *endpoint // of the path that ends here
	subtree  *endpoint // of all paths below
}

// pathParam is the value of a parameter in the path of a request.
type pathParam struct{ name, value string }

// subtreeParam ends the path of a route that matches all paths below it.
const subtreeParam = "{path}"

func newEndpoint(r Route, handle func(c *Call)) *endpoint {
	e := &endpoint{
		route:  r,
		label:  metricsLabel(r.Path),
		handle: handle,
	}

	for _, p := range r.QueryParams() {
		e.queryParams = append(e.queryParams, p.Name)
	}

	slices.Sort(e.queryParams)

	return e
}

// metricsLabel returns a route's path as metrics show it: {user} as :user, and {path} as *path.
func metricsLabel(path string) string {
	return strings.NewReplacer(subtreeParam, "*path", "{", ":", "}", "").Replace(path)
}

// add registers a handler for all methods of a route. It panics if another route has the same
// method and path.
func (rt *router) add(r Route, handle func(c *Call)) {
	e := newEndpoint(r, handle)
	for _, method := range r.Methods() {
		slot := rt.root(method).slot(r.Path)
		if *slot != nil {
			panic(fmt.Sprintf("api: two routes match %s %s", method, r.Path))
		}

		*slot = e
		rt.patterns = append(rt.patterns, method+" "+r.Path)
	}
}

// root returns the tree of a method, and creates it if necessary.
func (rt *router) root(method string) *segment {
	if rt.roots == nil {
		rt.roots = make(map[string]*segment)
	}

	if rt.roots[method] == nil {
		rt.roots[method] = newSegment()
		rt.methods = append(rt.methods, method)
	}

	return rt.roots[method]
}

func newSegment() *segment { return &segment{literals: make(map[string]*segment)} }

// slot creates the segments of a route's path, and returns the field for its endpoint.
func (s *segment) slot(path string) **endpoint {
	for text := range strings.SplitSeq(path[1:], "/") {
		switch {
		case text == subtreeParam:
			return &s.subtree
		case strings.HasPrefix(text, "{"):
			if s.param == nil {
				s.param = newSegment()
			}
			s = s.param
		default:
			if s.literals[text] == nil {
				s.literals[text] = newSegment()
			}
			s = s.literals[text]
		}
	}

	return &s.endpoint
}

// find returns the endpoint for a request, or nil.
func (rt *router) find(method, path string) *endpoint {
	root := rt.roots[method]
	if root == nil || !strings.HasPrefix(path, "/") {
		return nil
	}

	return root.find(path)
}

// find returns the endpoint for the remainder of a path, which is empty or begins with a slash.
func (s *segment) find(path string) *endpoint {
	if path == "" {
		return s.endpoint
	}

	text, remainder := cutSegment(path)
	if literal := s.literals[text]; literal != nil {
		if e := literal.find(remainder); e != nil {
			return e
		}
	}

	if s.param != nil && path != "/" { // a trailing slash is not an empty parameter
		if e := s.param.find(remainder); e != nil {
			return e
		}
	}

	return s.subtree
}

// allowedMethods returns the methods that have an endpoint for a path.
func (rt *router) allowedMethods(path string) []string {
	var allowed []string
	for _, method := range rt.methods {
		if rt.find(method, path) != nil {
			allowed = append(allowed, method)
		}
	}

	return allowed
}

// pathParams returns the parameters in a path that matches the endpoint. The value of {path} begins
// with a slash.
func (e *endpoint) pathParams(path string) []pathParam {
	var params []pathParam
	for pattern := range strings.SplitSeq(e.route.Path[1:], "/") {
		value, remainder := cutSegment(path)
		if pattern == subtreeParam {
			value = path
		}
		if strings.HasPrefix(pattern, "{") {
			params = append(params, pathParam{strings.Trim(pattern, "{}"), value})
		}

		path = remainder
	}

	return params
}

// cutSegment splits "/a/b/c" into "a" and "/b/c".
func cutSegment(path string) (first, remainder string) {
	first, _, _ = strings.Cut(path[1:], "/")
	return first, path[1+len(first):]
}
