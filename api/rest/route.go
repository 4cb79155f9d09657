package rest

import (
	"net/http"
	"reflect"
	"slices"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/fsm"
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
	mayKeep    bool // see [Kept]
	anyBackup  bool // a task in place of {backup} means its newest backup, even one without data
	head       bool // see [Route.WithHead]
	Download   bool // the answer to a JSON request is a file
	enrolment  bool // a session that must add a second factor may use it
	anyQuery   bool // others choose the parameters
	leaderOnly bool
	local      bool      // see [Route.Local]
	bulk       bool      // see [Route.Bulk]
	audited    string    // see [Route.Audited]
	purpose    fsm.Right // a part of Right that it needs
	bind       Binder
}

// Binder adds a route with its handler to the router and to the OpenAPI document. [Handle] and the
// functions beside it make one from a handler.
type Binder func(a *API, r Route)

// Param is a query parameter; see [openapi.Param].
type Param struct{ Name, Kind, Summary string }

func newRoute(
	method, path string,
	right fsm.Right,
	id, summary string,
	bind Binder,
	params []Param,
) Route {
	r := Route{
		Route: openapi.Route{
			Method:  method,
			Path:    path,
			Right:   right,
			ID:      id,
			Summary: summary,
		},
		bind: bind,
	}

	return r.With(params...)
}

// Get returns a route for GET requests.
func Get(path string, right fsm.Right, id, summary string, bind Binder, params ...Param) Route {
	return newRoute(http.MethodGet, path, right, id, summary, bind, params)
}

// Post returns a route for POST requests.
func Post(path string, right fsm.Right, id, summary string, bind Binder, params ...Param) Route {
	return newRoute(http.MethodPost, path, right, id, summary, bind, params)
}

// Put returns a route for PUT requests.
func Put(path string, right fsm.Right, id, summary string, bind Binder) Route {
	return newRoute(http.MethodPut, path, right, id, summary, bind, nil)
}

// Patch returns a route for PATCH requests.
func Patch(path string, right fsm.Right, id, summary string, bind Binder) Route {
	return newRoute(http.MethodPatch, path, right, id, summary, bind, nil)
}

// Delete returns a route for DELETE requests.
func Delete(path string, right fsm.Right, id, summary string, bind Binder, params ...Param) Route {
	return newRoute(http.MethodDelete, path, right, id, summary, bind, params)
}

// ProxyRoute returns a route that forwards all methods to a SEP sesam server, with their query and
// body. Its path ends in {path}, which matches all paths below.
func ProxyRoute(path string, right fsm.Right, id, summary string, bind Binder) Route {
	return newRoute(openapi.AnyMethod, path, right, id, summary, bind, nil).Streaming()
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
	r.RequiredParam = name
	return r
}

// mayWaitForApproval reports whether a route's right can take something away.
func (r Route) mayWaitForApproval() bool {
	rights := []fsm.Right{fsm.DataWrite, fsm.BackupsDelete, fsm.NodesWrite, fsm.ClusterWrite}
	return r.Method != http.MethodGet && slices.Contains(rights, r.Right)
}

// MayKeep marks a removal that may answer with [Kept].
func (r Route) MayKeep() Route {
	r.mayKeep = true
	return r
}

// ForAnyBackup marks a route about a run rather than its data; see [Call.BackupID].
func (r Route) ForAnyBackup() Route {
	r.anyBackup = true
	return r
}

// ForEnrolment marks a route that a session may use before it has the second factor that it needs.
func (r Route) ForEnrolment() Route {
	r.enrolment = true
	return r
}

// WithAnyQuery marks a route to which others add parameters of their own.
func (r Route) WithAnyQuery() Route {
	r.anyQuery = true
	return r
}

// LeaderOnly marks a route that followers pass to the leader; see [Call.OnLeader].
func (r Route) LeaderOnly() Route {
	r.leaderOnly = true
	return r
}

// Local marks a route that no other manager can answer in place of this one.
func (r Route) Local() Route {
	r.local = true
	return r
}

// Bulk marks a route that changes many objects. Its body may be large, so it is only read for users who may change
// something.
func (r Route) Bulk() Route {
	r.bulk = true
	return r
}

// MayDelete marks a route whose change can make a retention delete backups.
func (r Route) MayDelete() Route {
	r.Headers = []openapi.Param{{
		Name:    problem.KeepBackupsHeader,
		Summary: "If true, refuse the change with status 409 if a retention would delete backups because of it",
	}}

	return r
}

// IsDownload reports whether the route is marked by [Route.ForDownload].
func (r Route) IsDownload() bool { return r.purpose == fsm.BackupsDownload }

// ForDownload marks a route for reading the content of backups, which needs [fsm.BackupsDownload].
func (r Route) ForDownload() Route {
	r.purpose = fsm.BackupsDownload
	return r
}

// Audited marks a read that the audit trail records under an action.
func (r Route) Audited(action string) Route {
	r.audited = action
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
	respond := func(status, description string, body reflect.Type) {
		content := map[string]*huma.MediaType{"application/json": {Schema: a.Document.Schema(body)}}
		op.Responses[status] = &huma.Response{Description: description, Content: content}
	}

	if r.mayWaitForApproval() && status != http.StatusAccepted && status != http.StatusCreated {
		respond("202", "Nothing has changed yet: another user must grant the request", reflect.TypeFor[Approval]())
	}
	if r.mayKeep {
		respond("200", "It has savesets on a SEP sesam server, and was disabled instead", reflect.TypeFor[Kept]())
	}

	return op
}

// humaAdapter adds huma's operations to the router, with our middleware.
type humaAdapter struct{ *API }

// Handle adds a route to the router. It implements huma.Adapter.
func (m humaAdapter) Handle(op *huma.Operation, handler func(huma.Context)) {
	r, _ := op.Metadata[routeKey].(Route)
	m.addRoute(r, func(c *Call) { handler(humago.NewContext(op, c.Request, c.Writer)) })
}

// ServeHTTP implements huma.Adapter. Only huma's own tests call it.
func (m humaAdapter) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.router.ServeHTTP(w, r) }

const routeKey = "route"

// BinaryType is the media type of files and other binary data.
const BinaryType = "application/octet-stream"

// WithHead marks a stream whose handler also answers HEAD.
func (r Route) WithHead() Route {
	r.head = true
	return r
}

// Methods returns the HTTP methods of a route. GET routes also serve HEAD, which load balancers and
// monitors use, unless the answer is a stream.
func (r Route) Methods() []string {
	switch {
	case r.Method == openapi.AnyMethod:
		return proxy.Methods()
	case r.Method == http.MethodGet && (!r.Stream || r.head):
		return []string{http.MethodGet, http.MethodHead}
	}

	return []string{r.Method}
}
