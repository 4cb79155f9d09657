package notifycmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(notificationCommands, knownAlertCommands, receiverCommands)
