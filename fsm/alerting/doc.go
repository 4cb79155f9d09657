// Package alerting defines the rows for notifications: receivers, queued messages, and the alerts
// that were sent or silenced.
package alerting
