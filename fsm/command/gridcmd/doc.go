// Package gridcmd has the commands that admit, change and remove nodes, also the agents of clients.
package gridcmd
