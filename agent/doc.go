// Package agent runs the work that the cluster assigns to a node. It asks a manager for the
// node's orders, hands them to the node's roles and reports the results.
//
// The agent always opens the connection itself, so a node may sit behind a firewall. While no
// manager answers it carries on with the orders it has, and reports later.
//
// # Guarantees
//
//   - An attempt, identified by the run's id and the attempt's number, starts at
//     most once in the life of the node's directory: "accepted" and "started" are
//     on disk in a [journal] before the role is called.
//   - At most one attempt of a run is active. A later one waits until the earlier
//     one has ended.
//   - If the process dies during an attempt, the next process reports the attempt
//     as interrupted. The agent never restarts it on its own.
//   - The cleanup of an attempt runs at least once, if necessary in the next
//     process, and before the task runs again on this node; see [Cleaner].
//   - A result is reported, across restarts, until a manager accepts it or refuses
//     it for good.
//   - An order with a lower fence than the highest one seen for that run is refused.
//
// Two agents on one directory would break these guarantees; [LockDir] prevents that.
package agent
