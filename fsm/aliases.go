package fsm

import (
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/errcode"
	"bcm/fsm/folder"
	"bcm/fsm/options"
	"bcm/fsm/remote"
	"bcm/fsm/result"
	"bcm/fsm/run"
	"bcm/fsm/setting"
	"bcm/fsm/table"
)

// Names of packages below that are part of this package's own interface.
type (
	// Meta is what every row has.
	Meta = table.Meta
	// Time is a moment in nanoseconds since 1970 in UTC; zero means never.
	Time = table.Time
	// Table holds the rows of one noun.
	Table[T any] = table.Table[T]

	// Error is an error that reaches the client unchanged.
	Error = errcode.Error
	// Code is the kind of an [Error].
	Code = errcode.Code
	// FieldError names one bad field of a request.
	FieldError = errcode.FieldError

	// Run is what backups and jobs have in common.
	Run = run.Run
	// Status is the state of a backup or a job.
	Status = run.Status
	// Fence orders the attempts of runs without a clock.
	Fence = run.Fence
	// Progress is how far a run is.
	Progress = run.Progress

	// Outcome is the result of an attempt.
	Outcome = result.Outcome
	// Stats are the figures of a finished run.
	Stats = result.Stats
	// CopyReport is the state of a storage after a copy or a scrub.
	CopyReport = result.CopyReport
	// Change counts the files and links that a restore treated in the same way.
	Change = result.Change
	// ChangeKind is what a restore does with a file or a link.
	ChangeKind = result.ChangeKind
	// Report is the result of a restore drill.
	Report = result.Report
	// Capacity is the state of a storage.
	Capacity = result.Capacity

	// Rule is a rule of a calendar.
	Rule = calendar.Rule

	// FolderRequest asks a node to list a folder.
	FolderRequest = folder.Request
	// FolderAnswer is the answer of a node to a [FolderRequest].
	FolderAnswer = folder.Answer
	// FolderListing describes a path on a node, with the entries if it is a folder.
	FolderListing = folder.Listing
	// FolderEntry is a file of any type on a node.
	FolderEntry = folder.Entry

	// TaskOptions controls how the backups of a task run.
	TaskOptions = options.TaskOptions
	// TaskOptionsChange has the fields of a [TaskOptions] that should change.
	TaskOptionsChange = options.TaskOptionsChange
	// Retry says how often a failed backup is tried again.
	Retry = options.Retry
	// Bandwidth limits how many bytes a second a backup may write to storage.
	Bandwidth = options.Bandwidth
	// CommandOptions control how the commands of a backup run.
	CommandOptions = options.CommandOptions
	// CommandAccess is what a node needs to run the commands of a backup.
	CommandAccess = options.CommandAccess
	// Secret is an environment variable for commands.
	Secret = options.Secret
	// OpenSecret is a [Secret] with its value, for the node that needs it.
	OpenSecret = options.OpenSecret
	// Source is the data of a task: paths, or a command.
	Source = options.Source
	// Level is how much a backup reads.
	Level = options.Level
	// Retention says which backups of a task are kept.
	Retention = options.Retention
	// Placement says which nodes may handle and keep a client's data.
	Placement = options.Placement
	// PlacementChange changes a part of a [Placement].
	PlacementChange = options.PlacementChange
	// Constraint says which nodes are suitable.
	Constraint = options.Constraint
	// ConstraintChange changes a part of a [Constraint].
	ConstraintChange = options.ConstraintChange
	// Restore says what to restore, where to and how.
	Restore = options.Restore
	// Overwrite is what happens to existing files that are different.
	Overwrite = options.Overwrite
	// Owners says to whom restored files belong.
	Owners = options.Owners

	// MaintenanceSettings says how often stored data is maintained and checked.
	MaintenanceSettings = setting.Maintenance
	// MaintenanceChange has the fields of [MaintenanceSettings] that should change.
	MaintenanceChange = setting.MaintenanceChange
	// StateCopies says how the cluster keeps copies of its own state.
	StateCopies = setting.StateCopies
	// StateKey encrypts copies of the state.
	StateKey = setting.StateKey
	// StateCopy is a copy of the state on storages.
	StateCopy = setting.StateCopy
	// StateRehearsal is the result of recovering a manager from a copy, as a test.
	StateRehearsal = setting.StateRehearsal
	// GossipRing has the keys with which the managers encrypt their gossip.
	GossipRing = setting.GossipRing
	// GossipKey is a key for the gossip of the managers.
	GossipKey = setting.GossipKey

	// RemoteKind is a kind of object of a SEP sesam server.
	RemoteKind = remote.ObjectKind
	// Observed is one object as a server has it.
	Observed = remote.Observed
	// Facts are the properties of a server's object that the cluster keeps in step.
	Facts = remote.Facts
	// Directory describes a directory, and where it keeps people and groups.
	Directory = remote.Directory
	// DirectoryType is a kind of directory.
	DirectoryType = remote.DirectoryType
	// Step is one change that brings a server closer to what the cluster wants.
	Step = remote.Step
	// StepKind is what a step does.
	StepKind = remote.StepKind
	// SyncState is how far a managed server is in step with the cluster.
	SyncState = remote.SyncState
	// Entrance is a port that every manager opens for clients of a server.
	Entrance = remote.Entrance
)

// The codes of errors.
const (
	Invalid          = errcode.Invalid
	NotFound         = errcode.NotFound
	Conflict         = errcode.Conflict
	Precondition     = errcode.Precondition
	Denied           = errcode.Denied
	Unauthorized     = errcode.Unauthorized
	Mismatch         = errcode.Mismatch
	Unavailable      = errcode.Unavailable
	NoRoom           = errcode.NoRoom
	OutcomeUnknown   = errcode.OutcomeUnknown
	ApprovalRequired = errcode.ApprovalRequired
	Exhausted        = errcode.Exhausted
	Internal         = errcode.Internal
)

// The states of a backup or a job.
const (
	Queued      = run.Queued
	Assigned    = run.Assigned
	Running     = run.Running
	Succeeded   = run.Succeeded
	Warning     = run.Warning
	Failed      = run.Failed
	Cancelled   = run.Cancelled
	Interrupted = run.Interrupted
	Deleted     = run.Deleted

	MaxAttempts = run.MaxAttempts
	maxMessage  = run.MaxMessage
)

// Values of the options of tasks, clients and restores.
const (
	Full         = options.Full
	Incremental  = options.Incremental
	Differential = options.Differential
	Copy         = options.Copy

	DefaultHookLimit = options.DefaultHookLimit
	MaxCopies        = options.MaxCopies
	SpreadSite       = options.SpreadSite
	SpreadLabel      = options.SpreadLabel

	Never   = options.Never
	Always  = options.Always
	IfNewer = options.IfNewer
	Beside  = options.Beside

	OwnersByNumber = options.OwnersByNumber
	OwnersByName   = options.OwnersByName
)

// The kinds of objects on SEP sesam servers, and of steps that change them.
const (
	ServerUser       = remote.ServerUser
	ServerGroup      = remote.ServerGroup
	ServerExternal   = remote.ServerExternal
	ServerCredential = remote.ServerCredential
	ServerACL        = remote.ServerACL
	ServerClient     = remote.ServerClient
	ServerTask       = remote.ServerTask
	ServerSchedule   = remote.ServerSchedule
	ServerDatastore  = remote.ServerDatastore
	ServerResult     = remote.ServerResult

	NewFile      = result.NewFile
	ReplacedFile = result.ReplacedFile
	BesideFile   = result.BesideFile
	SkippedFile  = result.SkippedFile
	SameFile     = result.SameFile

	CreateStep  = remote.CreateStep
	ChangeStep  = remote.ChangeStep
	DisableStep = remote.DisableStep
	RemoveStep  = remote.RemoveStep

	LDAP            = remote.LDAP
	ActiveDirectory = remote.ActiveDirectory
)

// ChangeKinds returns the kinds of changes.
func ChangeKinds() []ChangeKind { return result.ChangeKinds() }

// At converts t; the zero time.Time becomes never.
func At(t time.Time) Time { return table.At(t) }

// Encode returns the encoding of v that managers and agents exchange.
func Encode(v any) ([]byte, error) { return table.Encode(v) }

// Decode decodes data into v and ignores unknown fields, which a newer member may have sent.
func Decode(data []byte, v any) error { return table.Decode(data, v) }

// encode encodes rows and commands, whose types are known to have an encoding.
func encode(v any) []byte { return table.MustEncode(v) }

// Errorf returns an [Error] of the given code.
func Errorf(code Code, format string, args ...any) *Error {
	return errcode.Errorf(code, format, args...)
}

// CodeOf returns the code of err: [Internal] when it has none, "" for nil.
func CodeOf(err error) Code { return errcode.CodeOf(err) }

func invalidField(field, format string, args ...any) *Error {
	return errcode.InvalidField(field, format, args...)
}

func notFound(noun, ref string) *Error { return errcode.Missing(noun, ref) }
