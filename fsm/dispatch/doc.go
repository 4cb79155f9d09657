// Package dispatch derives the orders for a node from a view: what it should run, and whom a
// storage should serve.
package dispatch
