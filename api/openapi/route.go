package openapi

import (
	"net/http"
	"slices"
	"strings"

	"bcm/fsm"
)

// Anyone is the right of routes that need no login.
const Anyone fsm.Right = "anyone"

// AnyMethod is the method of routes that accept all methods.
const AnyMethod = "ANY"

// Route describes a route of the API.
type Route struct {
	Method        string    // of HTTP, or [AnyMethod]
	Path          string    // with parts in braces: /v1/users/{user}
	Right         fsm.Right // that users need, or [Anyone]
	ID            string    // of the operation in the document
	Summary       string    // what it does, in a line
	Params        []Param   // of the query
	Headers       []Param   // of the request, apart from those of all changes
	RequiredParam string    // name of the required query parameter; "" if there is none
	Stream        bool      // whether the request or the answer is not JSON, and may be large or take long
}

// Param is a query parameter or a header.
type Param struct {
	Name    string
	Kind    string // "string", "boolean", "integer" or "array"
	Summary string
}

// tag returns the first part of the path, by which the document groups routes.
func (r Route) tag() string {
	area, _, _ := strings.Cut(strings.TrimPrefix(r.Path, "/v1/"), "/")
	return strings.TrimPrefix(area, "/")
}

// DocumentedMethod returns the method of a route in the document, which can't express all methods
// at once.
func (r Route) DocumentedMethod() string {
	if r.Method == AnyMethod {
		return http.MethodGet
	}
	return r.Method
}

// commonParams returns the query parameters of all routes that need a right.
func commonParams() []Param {
	return []Param{
		{"consistent", "boolean", "Return the latest state of the cluster, not only this manager's state"},
		{"index", "integer", "With wait: respond when the state is newer than this index"},
		{"wait", "string", "Longest time to wait for a state newer than index, such as 30s"},
		{"redirect", "boolean", "Redirect changes to the leader (status 307) instead of forwarding them"},
	}
}

// QueryParams returns all query parameters. Routes without authentication don't have the common
// ones: long polls and consistent reads use resources of the managers.
func (r Route) QueryParams() []Param {
	if r.Right == Anyone || r.Method == AnyMethod {
		return r.Params
	}
	return slices.Concat(r.Params, commonParams())
}
