// Package alerttype lists the types of alerts, with their meanings and remedies.
package alerttype
