// Package orders prepares the orders of nodes for delivery. [Watcher] wakes the nodes whose orders
// may have changed. The functions add the requests of managers, which are not in the state, and
// decrypt the secrets.
package orders
