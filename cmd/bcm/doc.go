// Bcm is the single binary of the Backup Cluster Manager. It runs managers, node agents and
// development grids, and has the command line for a grid.
//
// Nodes need Linux; package daemon runs them. On other systems, the program has only the command line.
//
// Exit codes: 0 success; 1 failure; 2 invalid command line or value; 3 the command worked,
// but its object is not in the desired state; 4 the manager was removed from its grid;
// 70 the storage of a manager failed and it must stop.
package main
