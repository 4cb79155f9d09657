// Package cluster replicates the state among the managers of a grid with raft. A [Node]
// is one member of the raft group and of the gossip ring.
//
// [Node.Apply] changes the state and [Node.View] reads it. Both work the same on every
// member, whichever one leads: a follower forwards changes to the leader, and answers once
// its own state contains them. Changes that wait for the leader at the same time are sent
// together.
//
// # Packages
//
// The parts of a node have packages of their own:
//
//   - raftstore keeps raft's log, vote and snapshots on the disk.
//   - transport connects the members, and rpc carries the calls of managers to each other.
//   - gossip finds other members.
//   - heartbeat exchanges what changes too often for the log, such as contacts and progress.
//   - loginlimit counts failed logins. The leader counts for all managers.
//   - clock finds wrong clocks.
//   - plan contains the leader's decisions about backups, storages and servers.
//
// This package connects them: it admits connections, applies changes, answers reads, decides who is online
// and who votes, and runs the work of the leader.
//
// One TCP port carries all traffic between members. Gossip has a port of its own and is only a
// hint: it wakes loops and supplies addresses. A node's identity comes from its certificate, its
// permissions from the state.
//
// # Terms
//
// All work of a leader runs under a context that begins with its term, after a barrier, and
// is cancelled when the term ends. Terms are identified by their number, because a flag
// could survive losing and regaining the leadership. Nothing has to be undone when a term
// ends: plans and the reconciler compare the actual with the desired state whenever they
// wake, so the next leader finds everything that is still to be done. A [Plan] decides, a [Task]
// does long work with side effects.
package cluster
