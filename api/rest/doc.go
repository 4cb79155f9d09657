// Package rest has what all nouns of the HTTP API share: routes, lists, the middleware and the
// [Call].
//
// Each route must declare a right. The middleware authenticates the client, checks its right and
// the query, and gets a view of the state that is as fresh as the client wants it. It puts all that
// into a Call for the handler. A handler reads the view, or applies one command to the cluster. Its
// result becomes JSON, and its error a problem (package problem). Handlers work the same on all
// managers, whether they lead or follow.
//
// gin routes the requests and runs the middleware.
// huma binds and validates bodies, and generates the OpenAPI document from the types.
// Query parameters are checked here instead, because huma ignores unknown ones and can't list the
// known ones.
package rest
