// Package meter adds up what a provider charges for, by account and calendar month: requests,
// traffic and stored bytes.
package meter
