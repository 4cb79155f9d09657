// Package heartbeat exchanges what changes too often for the log: the last contact with each node,
// which storages can be reached, the faults of disks, the progress of runs, and the tunnels and folders
// that managers request from nodes. Managers keep it in memory and send it to each other four times a
// second. If it is lost, it is rebuilt within a few seconds.
//
// Heartbeats also say how far a manager has applied the log, and with which result. So the others
// know whether it is alive, keeps up, has room on its disk, and has the same state. They also show which
// connections between managers are broken, and through which manager the leader can still be reached.
package heartbeat
