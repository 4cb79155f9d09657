// Package partial describes e-mails that have reached only some of their addresses.
//
// The description is stored as the error of the notification. People read it there, and any
// later leader learns from it which addresses still need the message. Its wording is therefore
// a stored format.
package partial
