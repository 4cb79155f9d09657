// Package order has the parts of orders that tell a node how to reach storages, servers and
// managers. They are sent to nodes, and are not part of the state.
package order
