// Package owner decides whether a storage node may change its bucket.
//
// The cluster elects one owner, and confirms that with every standing order. The owner writes the
// fence of its election to the object "owner", reads it regularly, and writes it anew every hour. A
// node that finds a greater fence there stops, because another node has been elected.
//
// Anybody with the bucket's keys can write that object, too, and must not be able to stop the
// renewal of locks for good. So a greater fence is overwritten and reported as tampering if
//
//   - no cluster can have issued it, because its recovery epoch lies in the future,
//   - it is of the node's own epoch, and the cluster goes on confirming this node, or
//   - it is of a later epoch, and nobody has written it anew for three intervals.
package owner
