// Package members makes the leader's decisions about nodes: which are online, which managers belong
// to the raft group and vote, and which may lead next. It changes nothing itself; package cluster
// carries the decisions out.
package members
