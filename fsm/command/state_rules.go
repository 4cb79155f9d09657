package command

import (
	"time"

	"bcm/fsm"
)

// This file declares what a restore does with each table, setting and field. The present wins for secrets and for
// facts outside the state, the stricter value for access and for the protection of data, and the snapshot for the
// rest. A changed rule changes what an entry does, so it needs a new version of the stored formats.

// declaration applies its rules to each of its names, which spaces separate.
type declaration struct {
	names string
	rules []rule
}

func declare(names string, rules ...rule) declaration { return declaration{names, rules} }

// settingRules are for the rows of the table Settings.
var settingRules = []declaration{
	declare(fsm.ClusterID, snapshotWins{}), // both are equal
	declare(fsm.RecoveryEpoch, stricterWins(raiseEpoch)),
	declare(fsm.GenerationSetting, presentSetting{}),
	declare(fsm.VersionSetting, presentSetting{}),
	declare(fsm.ClockSetting, presentSetting{}),
	declare(fsm.GossipSetting, presentSetting{}),
	declare(fsm.CACertificate, presentAuthority{}),
	declare(fsm.CAKey, presentAuthority{}),
	declare(fsm.RotationSetting, presentAuthority{}),
	declare(fsm.ACMESetting, presentSetting{}),
	declare(fsm.ConsoleSetting, presentSetting{}), // the present passkeys belong to its domain
	declare(fsm.MailServerSetting, presentSetting{}),
	declare(fsm.SyncRevision, stricterWins(func(r *restoration) { NewRevision(r.tx) })),

	declare(fsm.ApprovalSetting, settingByField[fsm.ApprovalRule]{(*fsm.Tables).ApprovalRule, fields{
		stricter: map[string]any{"Required": either},
	}}),
	declare(fsm.AuditSetting, settingByField[fsm.AuditRule]{(*fsm.Tables).AuditRule, fields{
		stricter: map[string]any{"Keep": greater[time.Duration]},
	}}),
	declare(fsm.BinSetting, settingByField[fsm.BinRule]{(*fsm.Tables).BinRule, fields{
		stricter: map[string]any{"Keep": greater[time.Duration]},
	}}),
	declare(fsm.MaintenanceSetting, settingByField[fsm.MaintenanceSettings]{(*fsm.Tables).Maintenance, fields{
		snapshot: "NoAutoExtend",
		stricter: map[string]any{
			"PruneEvery": lessOften, "VerifyEvery": moreOften, "DrillEvery": moreOften, "ScrubEvery": moreOften,
			"VerifyPercent": greater[int], "DrillFiles": greater[int],
		},
	}}),
	declare(fsm.StateCopiesSetting, settingByField[fsm.StateCopies]{(*fsm.Tables).StateCopies, fields{
		present: "Key Copy Copying Rehearsal Rehearsed Rehearsing Needed",
		stricter: map[string]any{
			"Every": moreOften, "RehearseEvery": moreOften, "KeepLast": greater[int], "KeepDaily": greater[int],
		},
	}}),

	declare(fsm.RenewalSetting, snapshotWins{}),
	declare(fsm.ZoneSetting, snapshotWins{}),
	declare(fsm.BalanceSetting, snapshotWins{}),
	declare(fsm.GivenUpMovesSetting, snapshotWins{}),
	declare(fsm.RewindSetting, snapshotWins{}),
	declare(fsm.UnlistedSetting, snapshotWins{}), // keepLaterBackups adds the present one
	declare("history.began", snapshotWins{}),
}

// tableRules are for the other tables. A rule sees the results of those above it.
var tableRules = []declaration{
	declare("Nodes", stricterWins(keepServerNodes), nodeRule),
	declare("Certificates", presentWins[fsm.Certificate]{isPresentCertificate}),
	declare("RemoteObjects", presentWins[fsm.RemoteObject]{isObjectOfPresentServer}),
	declare("Pairings", presentWins[fsm.Pairing]{isPairingOfPresentServer}),
	declare("KeptClients", presentWins[fsm.KeptClient]{isKeptForPresentServer}),
	declare("ClientMoves", presentWins[fsm.ClientMove]{}),
	declare("Resolutions", presentWins[fsm.Resolution]{}),
	declare("Jobs", presentWins[fsm.Job]{isServerJob}, stricterWins(cancelStaleJobs)),

	declare("Tokens", stricterWins(keepTokens)),
	declare("Groups", groupRule),
	declare("Servers", serverRule, stricterWins(detachServers)),
	declare("Credentials", credentialRule),
	declare("Providers", providerRule),
	declare("Users", userRule, stricterWins(keepSuperusers)),
	declare("Logins", presentWins[fsm.Login]{isPresentLogin}),
	declare("Passwords", presentWins[fsm.ServerPassword]{isPasswordOfRestoredUser}),
	declare("ACLs", listRule),
	declare("Approvals", approvalRule),
	declare("Assignments", stricterWins(keepAssignedServers)),
	declare("Receivers", receiverRule),
	declare("KnownAlerts", knownAlertRule),

	declare("Repositories", repositoryRule),
	declare("FoundRepositories", stricterWins(func(r *restoration) { keepRepositories(r.tx, r.present) })),
	declare("Clients", clientRule, stricterWins(keepLabels)),
	declare("Schedules", scheduleRule),
	declare("Tasks", taskRule),
	declare("Backups", backupRule, stricterWins(keepLaterBackups), stricterWins(keepUndeletions)),

	// Storages report these anew, and the new epoch voids each permission to delete.
	declare("RepositoryCopies Usages Buckets", snapshotWins{}),
	// These record what has happened to the snapshot's objects.
	declare("Divisions Parts Warnings WarningLists Notifications", snapshotWins{}),
	declare("History Tombstones Requests Pieces", snapshotWins{}),
	declare("Events", stricterWins(keepAuditTrail)),
}

func keepAuditTrail(r *restoration) {
	if !r.present.ReplaysBefore(16) {
		r.tx.KeepAuditTrail(r.present, r.descends)
	}
}

// Managers and SEP sesam servers have their present nodes before this rule.
var nodeRule = byField[fsm.Node]{
	fields: fields{
		snapshot: `Name Site Labels Parallel Mode ModeChangedAt Drained Status Reason Sick Fault Notices DropOuts
			LastSeen Addresses Capacity Slots Bucket MissingDisk`,
		present:  "Allowed Certificate NotAfter Trust Instances KeyPair FailedEntrances LoginChecks Removable",
		stricter: map[string]any{"Roles": commonOrPresent},
		adjusted: "Version Understands",
	},
	adjust: keepProgram,
}

// keepProgram keeps the release that a node runs now. With the release in an old snapshot, the node would
// receive no work.
func keepProgram(r *restoration, merged, _, now *fsm.Node) {
	if !r.tx.AwaitsFormat(17) {
		merged.Version = now.Version
		merged.Understands = now.Understands
	}
}

var serverRule = byField[fsm.SesamServer]{
	fields: fields{
		present: `Address Account Password LoginIndex Fingerprint TrustedCA Via Monitor Mode Policy Disabled SNI
			DataPort KeyPair DataKeyPair Ports Error ReadAt AnsweredAt Sync FailedRoutes MissingCapabilities
			SecretVersions ResultsAt FirstResultsAt Accepted MaxAges Retired Routed Moved WantedRead`,
		stricter: map[string]any{"PassThrough": both, "Entrances": inBoth[fsm.Entrance], "Accounts": commonAccounts},
	},
	removed: closeServer,
	added:   func(*restoration, *fsm.SesamServer) bool { return true },
}

var groupRule = byField[fsm.Group]{
	fields: fields{
		snapshot: "Name Description Predefined Origin",
		present:  "Controls",
		stricter: map[string]any{
			"Rights": inBoth[fsm.Right], "Rank": lesser, "External": inBoth[string], "Claims": inBoth[string],
			"Disabled": either, "EverDisabled": either, "RequireFactor": either,
			"Limit.NoDownload": either, "Limit.Clients": commonClients,
		},
	},
	removed: func(_ *restoration, g *fsm.Group) { g.Disabled, g.External = true, nil },
	added:   keepAdoptedGroup,
}

var userRule = byField[fsm.User]{
	fields: fields{
		snapshot: "Name FullName Email Origin",
		present:  "Password Provider Subject Suspended Controls ChangedByOtherAt",
		stricter: map[string]any{"Enabled": both, "Groups": inBoth[string], "SomeServers": either},
		adjusted: "Accounts",
	},
	adjust:  adjustUser,
	removed: closeUser,
	added:   keepAdoptedUser,
}

var credentialRule = byField[fsm.Credential]{
	fields: fields{
		snapshot: "Name",
		present:  "Directory Sealed Version EnteredBy", // the secret must not go to another directory
		stricter: map[string]any{"Enabled": both, "Servers": commonServers},
	},
	removed: func(_ *restoration, c *fsm.Credential) { c.Enabled, c.Servers = false, nil },
}

var providerRule = byField[fsm.Provider]{
	fields: fields{
		snapshot: "Name",
		present:  "ProviderSettings ProviderStatus ChangedIndex Controls Refusal",
		stricter: map[string]any{"Enabled": both},
	},
	adjust:  adjustProvider,
	removed: func(_ *restoration, p *fsm.Provider) { p.Enabled = false },
}

var listRule = byField[fsm.ACL]{
	fields: fields{
		snapshot: "Noun Object",
		present:  "OnServers",
		stricter: map[string]any{"UserIDs": inBoth[string], "GroupIDs": inBoth[string]},
	},
	added: keepNewList,
}

var approvalRule = byField[fsm.Approval]{
	fields: fields{
		snapshot: "By Kind Object Reason Mentions Token Changes Detail Tasks",
		present:  "Body Status ExpiresAt DecidedBy DecidedAt",
	},
	removed: closeApproval,
}

var receiverRule = byField[fsm.Receiver]{
	fields: fields{
		snapshot: "Name Rule",
		present:  "Type RedactedURL Sealed Key ReportedAt MonthlyAt",
		stricter: map[string]any{"Enabled": both, "To": commonOrPresent},
	},
	removed: func(_ *restoration, r *fsm.Receiver) { r.Enabled = false },
}

var knownAlertRule = byField[fsm.KnownAlert]{
	fields: fields{
		snapshot: "QueuedFor DeliveredTo",
		stricter: map[string]any{"Silence": presentIfBoth[*fsm.AlertSilence]},
	},
	removed: func(_ *restoration, a *fsm.KnownAlert) { a.Silence = nil },
}

var repositoryRule = byField[fsm.Repository]{fields: fields{
	snapshot: `Name Quota NoAutoExtend Password Key KeyFaults Storages HasData Parent Volumes Stripes StripedAt Moves
		Repair ForgottenAt PrunedAt VerifiedAt DividedAt FullAt VolumeLostAt LostAt LostFrom LostTo`,
}}

var clientRule = byField[fsm.Client]{fields: fields{
	snapshot: "Name Address Repository Former Parallel Stripes",
	stricter: map[string]any{
		"Copies": greater[int], "Retired": both, "Node": ownAgent, "Placement.Spread": presentIfSet[string],
		"Placement.Managers": anyConstraint, "Placement.Storages": anyConstraint, "Folders": inBoth[string],
	},
	adjusted: "Labels",
}}

var scheduleRule = byField[fsm.Schedule]{fields: fields{
	snapshot: "Name Cron BothDays Calendar Zone Window Jitter Missed Enabled Paused PausedUntil",
}}

var taskRule = byField[fsm.Task]{
	fields: fields{
		snapshot: `Name Client Source Level Schedule Enabled Nodes LastSlot NarrowedAt CleanupFailure AcceptedOmissions
			Change Labels Priority MaxRuntime Retry Bandwidth Pre Post HookLimit MaxAge Readers MaxReads Drill Frequent
			LogGap Promotion EditIndex Resolved Escapes SharedLinks AvoidsManagers`,
		stricter: map[string]any{
			"Retention": longerRetention, "Commands.User": presentIfSet[string], "Commands.Secrets": commonSecrets,
		},
		adjusted: "Home",
	},
	adjust: adjustHome,
}

var backupRule = byField[fsm.Backup]{fields: fields{
	snapshot: `Run Task Client Repository Storages Source Commands Level Slot StartDeadline Snapshot Stats Times Missing
		Anomaly AcceptedAt Omissions Sizes ProvedAt DamagedAt GivenUp Disputed PassedCheck TakenAt IsUndo Host MachineID
		Nearby AdoptedAt Cursor Part OnShares AvoidsManagers Screening`,
	present:  "Mounts",
	stricter: map[string]any{"Pinned": either, "Hold": longerHold, "Followed": escapedInEither},
	adjusted: "Bin StatusBeforeDeletion UndeletedAt",
}}
