// Package resource is a simulated SEP sesam server without its port. [Server] has the login, the
// facts about the server and the data of a new one, and connects the areas: packages account,
// storage and backup.
//
// In an area, each resource has a file with its [table.Schema] and its routes. The filters, the
// references and the resource's part of the data file are derived from the schema. Comments with
// "Assumption" mark behaviour that isn't documented; clients must not rely on it.
package resource
