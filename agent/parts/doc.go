// Package parts has the two sides of a divided run on a node: the coordinator, which adds parts and
// receives their results, and the reader, which works on parts.
//
// Both talk to the managers through an [agent.Messenger]. They read what concerns them from the newest
// version of their order, and send commands that may be repeated. So neither a lost answer nor a new
// leader affects them. Neither knows what a part contains.
package parts
