package fsm

import "slices"

// JobKind is what a job does.
type JobKind string

// The kinds of jobs.
const (
	// RestoreJob restores files from a backup, or from a snapshot of a repository.
	RestoreJob JobKind = "restore"
	// VerifyJob verifies a backup, or all of a repository.
	VerifyJob JobKind = "verify"
	// DrillJob restores a sample of a backup, to test that it can be restored.
	DrillJob JobKind = "drill"
	// PruneJob frees the space of data that no backup of a repository needs.
	PruneJob JobKind = "prune"
	// CopyJob copies a repository from one storage to another.
	CopyJob JobKind = "copy"
	// ScrubJob reads all data that a storage has of a repository, to find damage.
	ScrubJob JobKind = "scrub"
	// ForgetJob removes the snapshots of deleted backups from their repository.
	ForgetJob JobKind = "forget"
	// LaunchJob makes a SEP sesam server run one of its tasks, and waits for the result.
	LaunchJob JobKind = "launch"
	// SyncJob changes a SEP sesam server to what the cluster wants.
	SyncJob JobKind = "sync"
	// CertifyJob installs an HTTPS certificate on a SEP sesam server or a manager.
	CertifyJob JobKind = "certify"
	// ChangeJob changes a client of a SEP sesam server, or its tasks.
	ChangeJob JobKind = "change"
)

// jobRule says what a kind of job may be about, and who runs it.
type jobRule struct {
	Kind          JobKind
	Since         int    // version of the stored formats that introduced it; 0 for the first
	Role          string // of the nodes that run it
	ForRepository bool   // may be about a whole repository
	ForBackup     bool   // may be about one backup
	NeedsNode     bool   // the author has to name the node that runs it
	urgent        bool   // people wait for it, so it starts before others
	SingleAttempt bool   // it is not tried again when its node is lost
	AgentMayRun   bool   // a client's own agent may run it for that client, when the author names it
	needsLease    bool   // holds the repository's lease, which one job has at a time
	// Permissions are what the job may do with its repository on storages; nil means nothing.
	Permissions []Permission

	// unfinishedIndex is an index of the unfinished jobs of the kind, by the field that
	// indexKey returns.
	unfinishedIndex string
	indexKey        func(*Job) *string
}

// JobKinds has the rules of all kinds of jobs.
var JobKinds = []jobRule{
	{
		Kind:          RestoreJob,
		Role:          RoleBackupManager,
		ForBackup:     true,
		ForRepository: true,
		NeedsNode:     true,
		urgent:        true,
		AgentMayRun:   true,
		Permissions:   []Permission{MayRead},
	},
	{
		Kind:          VerifyJob,
		Role:          RoleBackupManager,
		ForBackup:     true,
		ForRepository: true,
		needsLease:    true,
		Permissions:   []Permission{MayRead},
	},
	{
		Kind:        DrillJob,
		Role:        RoleBackupManager,
		ForBackup:   true,
		AgentMayRun: true,
		Permissions: []Permission{MayRead},
	},
	{
		Kind:          PruneJob,
		Role:          RoleBackupManager,
		ForRepository: true,
		needsLease:    true,
		Permissions:   []Permission{MayRead, MayWrite, MayDelete},
	},
	{
		Kind:          CopyJob,
		Role:          RoleStorage,
		ForRepository: true,
		NeedsNode:     true,
		Permissions:   []Permission{MayRead},
	},
	{
		Kind:            ScrubJob,
		Role:            RoleStorage,
		ForRepository:   true,
		NeedsNode:       true,
		unfinishedIndex: "scrub",
		indexKey:        func(j *Job) *string { return &j.RequestedNode },
	},
	{
		Kind:        ForgetJob,
		Role:        RoleBackupManager,
		ForBackup:   true,
		Permissions: []Permission{MayRead, MayWrite},
	},
	// It has a single attempt, because the server may already run the task and cannot detect
	// that it gets the same request again.
	{
		Kind:            LaunchJob,
		Role:            RoleSesam,
		SingleAttempt:   true,
		unfinishedIndex: "launched",
		indexKey:        func(j *Job) *string { return &j.Server },
	},
	{
		Kind:            SyncJob,
		Role:            RoleSesam,
		unfinishedIndex: "sync",
		indexKey:        func(j *Job) *string { return &j.Server },
	},
	{
		Kind:            CertifyJob,
		Role:            RoleSesam,
		unfinishedIndex: "certify",
		indexKey:        func(j *Job) *string { return &j.Server },
	},
	{
		Kind:            ChangeJob,
		Since:           15,
		Role:            RoleSesam,
		unfinishedIndex: "change",
		indexKey:        func(j *Job) *string { return &j.Server },
	},
}

// JobRules has the rules by kind.
var JobRules = func() map[JobKind]jobRule {
	rules := make(map[JobKind]jobRule)
	for _, r := range JobKinds {
		rules[r.Kind] = r
	}
	return rules
}()

// Since returns the version of the stored formats that introduced the kind.
func (k JobKind) Since() int { return JobRules[k].Since }

// Role returns the role of the nodes that run jobs of the kind.
func (k JobKind) Role() string { return JobRules[k].Role }

// NeedsLease reports whether jobs of the kind need the lease of their repository, which is
// the exclusive right to maintain it. The fence of the job is the fence of the lease, and
// the lease ends with the attempt of the job.
func (k JobKind) NeedsLease() bool { return JobRules[k].needsLease }

// Writes reports whether jobs of the kind change a repository.
func (k JobKind) Writes() bool { return slices.Contains(JobRules[k].Permissions, MayWrite) }

// rank puts the jobs that people wait for before all others.
func (k JobKind) rank() uint8 {
	if JobRules[k].urgent {
		return 0
	}
	return 1
}

// kindWithRank returns a kind of job with that rank.
func kindWithRank(rank uint8) JobKind {
	i := slices.IndexFunc(JobKinds, func(r jobRule) bool { return r.Kind.rank() == rank })
	return JobKinds[max(i, 0)].Kind
}
