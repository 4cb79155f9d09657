// Package partcmd has the commands of divided runs: those of the coordinator, of the readers, and
// of the plan that gives parts to readers. Package division describes the terms.
//
// None of them writes an audit row, and each may be repeated. A command of the plan that comes too
// late has no effect and is no error: parts end all the time, and a refusal would pause the plan.
package partcmd
