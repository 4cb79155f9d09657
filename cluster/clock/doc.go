// Package clock compares the clocks of the nodes, and notices steps of a manager's own clock.
//
// Each node tells the managers its time and its machine: agents with their calls, managers once a
// second. A clock that is far off makes certificates look invalid, so nodes that can't connect use
// [Exchange], which ignores the dates of certificates. [Witnesses] derives from the readings which
// time is right. Processes on one machine share its clock, so they don't confirm each other.
//
// [Steps] measures the time that the leader skips. Package cluster records it in the state, and
// deletes nothing until it is confirmed; see [fsm.Clock].
package clock
