// Package daemon runs a node. It connects the components of a manager, beginning in manager.go, and those of an
// agent, beginning in agent.go. Both first join a grid: see join.go.
package daemon
