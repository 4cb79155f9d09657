// Package taskapi has the routes for clients, tasks, schedules, assignments and protection.
package taskapi
