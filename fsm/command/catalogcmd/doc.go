// Package catalogcmd has the commands that change clients, tasks, schedules, repositories and
// backups.
package catalogcmd
