// Package api is the HTTP API of a manager for people and programs.
//
// The nouns live in a package for each area, such as taskapi and backupapi. Each noun has one file
// with its JSON types, its handlers and its definition: the list with filters, orders and search,
// the routes, and the topic of the event stream. [New] builds the router, the OpenAPI document and
// the event stream from the list in nouns.go. Package rest has what the nouns share.
//
// Lists, single objects and the event stream show the same JSON types. References to other objects
// appear as names wherever people know the object by its name.
//
// The comment above a JSON field is its description in the OpenAPI document, so it is written for
// users of the API. Run make gen after changing one.
//
// Two packages below this one serve other clients: agentapi the agents of nodes, and proxy the
// clients of SEP sesam servers.
package api
