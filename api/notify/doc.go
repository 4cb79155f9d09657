// Package notify tells people about alerts by e-mail, webhooks and chat services.
//
// The leader runs it. It compares the current alerts with those that receivers have already
// been told about, and queues notifications in the replicated state. A notification stays
// there until it is delivered, so that a new leader continues where the last one stopped. If a
// leader fails between a delivery and its record, the next one delivers the notification
// again, with the same id.
//
// An alert that lasts only a few seconds is not sent. All alerts of the same moment, and those
// of the minutes after a notification, share one notification: a storage that fails causes one
// message and not one for each client.
//
// Without a leader, one of the remaining managers reports that by itself, see
// [Notifier.WatchLeader].
package notify
