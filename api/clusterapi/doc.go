// Package clusterapi has the routes for nodes, certificates, settings, health, alerts, the audit
// trail and the event stream.
package clusterapi
