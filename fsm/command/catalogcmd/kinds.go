package catalogcmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(backupCommands, assignmentCommands, clientCommands, repositoryCommands,
	repositoryCopyCommands, scheduleCommands, taskCommands, usageCommands, volumeCommands, keyCommands)
