// Package gossip detects nodes that join and leave, and lets nodes find the managers. Managers, backup
// managers and storages form a [Ring], in which they probe each other and publish their addresses. A
// node that has no identity yet joins it briefly to [Discover] the managers.
//
// Gossip is only a hint, because each member can speak for the others. No permission and no status
// follows from it alone, and the caller must verify the identity of a manager that it finds.
package gossip
