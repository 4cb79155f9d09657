package catalog

import "time"

// KeepDeleted is how long the rows of deleted backups and of ended jobs are kept.
const KeepDeleted = 90 * 24 * time.Hour
