// Package catalog defines the rows for backups: clients, tasks, schedules, repositories and their
// copies, backups and jobs.
package catalog
