// Package catalog has the nouns of backups: clients, tasks, schedules, repositories and their
// copies, backups and jobs.
package catalog
