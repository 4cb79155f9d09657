// Package probe tests receivers and the mail server from the managers that will use them.
//
// The leader sends all notifications, so its result decides. Any other manager may lead later, so
// their failures are warnings.
package probe
