// Package founding lets managers with equal files form exactly one cluster, and makes the secrets for that.
//
// A manager without a cluster works in rounds. It finds the founders by their addresses or by gossip, and asks each
// for its status, over TLS with the managers' secret. If one has a cluster, the manager joins it. If all are there and
// none has heard an earlier cluster, it publishes their node ids. When all have published the same, the founder with
// the lowest id writes the charter: the first state, in which all founders vote. The others fetch it from any
// founder that has it, so the cluster never depends on one disk.
//
// There is no second charter while a manager has the first: a charter needs the word of all founders, a founder
// that has one never gives its word again, and it finishes one round before it begins the next. An emptied manager
// has a new id, so earlier words and votes don't count for it.
package founding
