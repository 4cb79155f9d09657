// Package backup has the resources that define backups (locations, clients, tasks, task groups,
// schedules and events) and their results. [Results] lets started backups run to completion.
package backup
