// Package cli puts together the commands that talk to a grid, such as bcm node list and bcm
// backup watch. They use only the HTTP API, through api/client. The commands that run
// processes (bcm manager, agent, dev) are in the parent package.
//
// Each area has a package with its commands: access, backup, cluster, notification, sesam and
// task. They share the packages command, progress, usage and format, which define no
// commands.
//
// Two rules hold for every command. Standard output has only the result, so that it can be
// piped; progress, questions and notes go to standard error. A command that can't be undone
// asks for confirmation unless --yes is given, and refuses when there is no terminal to ask
// on.
package cli
