// Package plan contains the leader's decisions: functions without side effects that take a view
// of the state and the time, and return the commands that bring the grid closer to its desired
// state.
//
// A plan decides from the whole state and nothing else. It may cache results to save work, but
// the cache never changes a decision, so a new leader continues where the last one stopped. Each
// command is idempotent by its id, or conditional on what the plan saw, so that two leaders or a
// late one cause no damage. Once the commands of a plan have been applied, the plan returns no
// further ones.
//
// Plans run after every change of the state. The cost of a run should therefore depend on the
// size of the change, not on the size of the grid. A plan starts from the indexes of unfinished
// objects, or remembers its decision about each object and repeats it when something about the
// object has changed or its time has come. Tests compare each such incremental plan with a
// counterpart that considers everything.
//
// The package's only I/O is to look up time zones in the zone database.
package plan
