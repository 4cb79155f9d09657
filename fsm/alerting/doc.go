// Package alerting has the nouns of notifications: receivers, queued messages, and the alerts that
// they were told about.
package alerting
