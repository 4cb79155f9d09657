// Package gossip lets managers find each other, and other nodes find the managers. Managers form a
// ring, in which each one publishes its addresses. Other nodes join it briefly to read them.
//
// Gossip is only a hint: whoever has the key can publish addresses. So no permission follows from
// it, and the caller must verify the identity of a manager that it finds.
package gossip
