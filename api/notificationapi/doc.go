// Package notificationapi has the routes for receivers, notifications, silences and the mail
// server.
package notificationapi
