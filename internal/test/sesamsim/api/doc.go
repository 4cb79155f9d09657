// Package api handles requests to the simulated REST API: it finds the route, authenticates the
// user, reads the body, and writes the response. It has the calls that all resources share, but
// no specific resource.
//
// It accepts the slightly wrong requests that existing clients send: paths with too many slashes,
// objects in lists, and keys without quotes.
package api
