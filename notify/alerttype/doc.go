// Package alerttype lists the types of alerts, for the check of receivers, completion, the daily
// report, the API and the manual.
package alerttype
