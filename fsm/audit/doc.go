// Package audit has the rows of the audit trail: who did what to which object, and with which
// result.
package audit
