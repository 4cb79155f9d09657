// Package machine applies the raft log to the state. It knows all commands, encodes and decodes
// them, and holds the rules that apply to each: rights, approvals, versions, and repeated requests.
//
// A refused command changes nothing; if a user sent it, there is an audit row. A panic in a command
// counts as a refusal. An entry that this program doesn't know, or can't decode to its last field,
// stops the member, because skipping it would let the replicas diverge.
//
// The tests of all commands are here, because each needs the whole machine.
package machine
