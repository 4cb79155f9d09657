package fsm

import "bcm/fsm/table"

// Notice is a problem of a node that only one manager may have seen. It is stored so that all raise the alert.
type Notice struct {
	Detail string     `cbor:"detail"`
	Since  table.Time `cbor:"since"`
}

// NoticeKind says what a notice is about.
type NoticeKind string

// The kinds of notices, each with the meaning of its detail.
const (
	NoticeSecondProcess  NoticeKind = "second_process"  // of a manager: where its copy runs
	NoticeEarlierCluster NoticeKind = "earlier_cluster" // of a manager: the address of a caller from another cluster
	NoticeUnknownSecret  NoticeKind = "unknown_secret"  // of a manager: the id of the secret in its configuration
	NoticeShortTimeouts  NoticeKind = "short_timeouts"  // of a manager: the shortest of its timeouts for raft
	NoticeNamesake       NoticeKind = "namesake"        // the address of a new machine that was refused the node's name
)

// SeemsReinstalled reports whether a new machine has asked for the node's name, and the node has not called since.
func (n *Node) SeemsReinstalled() bool {
	asked, ok := n.Notices[NoticeNamesake]
	return ok && (n.Status == Offline && n.LastSeen <= asked.Since || n.Status == Left && n.UpdatedAt <= asked.Since)
}
