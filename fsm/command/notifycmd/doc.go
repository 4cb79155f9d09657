// Package notifycmd has the commands that change receivers, queue notifications and silence alerts.
package notifycmd
