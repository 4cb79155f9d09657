package sesamstate

// SyncRevision is the setting with the revision of what servers should have: the applied
// index of the last change to users, groups, credentials or access lists.
const SyncRevision = "sync.revision"

// MaxSteps bounds the steps of one order; the rest follows in the next one.
const MaxSteps = 500
