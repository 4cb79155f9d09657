package backupapi

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
	"bcm/pki"
)

// Backup is one backup run and its stored result.
type Backup struct {
	rest.Meta
	Run

	// Name of the task; empty for a backup without a task
	Task string `json:"task"`

	// Name of the client
	Client string `json:"client"`

	// Ids of the task and the client; absent for a backup of a SEP sesam server that no longer has its task
	TaskID   string `json:"task_id,omitempty"`
	ClientID string `json:"client_id,omitempty"`

	// Name of the repository
	Repository string `json:"repository"`

	// Names of the storages
	Storages []string `json:"storages"`

	// Requested level. A full backup reads all files, other levels only changed ones; each can be
	// restored on its own
	Level string `json:"level"`

	// Scheduled time of the run
	Slot *string `json:"slot"`

	// End of the schedule window; the backup does not start or retry after it
	Until *time.Time `json:"until"`

	Priority int8 `json:"priority"`

	// Id of the snapshot in the repository; empty until something is stored
	Snapshot string `json:"snapshot"`

	// The data is missing from every storage and cannot be restored. The status still shows how the
	// run ended
	Lost bool `json:"lost,omitempty"`

	// It lacks some or all of its data, and a user has accepted that in a repair
	GivenUp bool `json:"given_up,omitempty"`

	// Reason why the result looks suspicious, for example because most files are gone. Retention of
	// the task is suspended until a user accepts the backup
	Anomaly string `json:"anomaly,omitempty"`

	// What the comparison with earlier backups has found; absent if nothing
	Screening *Screening `json:"screening,omitempty"`

	// For a suspicious backup: the one to restore instead; absent if there is none
	GoodBackup *GoodBackup `json:"good_backup,omitempty"`

	// If its files look encrypted or were rejected: the restores that bring them back, each to the origin with
	// overwrite if-encrypted
	Recovery []RecoveryStep `json:"recovery,omitempty"`

	// Paths that have led out of the client's folders. They hide the backup from limited users until it is accepted
	Escapes []Escape `json:"escapes,omitempty"`

	// What the backup could not read. Its client is not protected until a user accepts that
	Omissions []Omission `json:"omissions,omitempty"`

	// Whether the backup is kept for ever and protected from deletion
	Pinned bool `json:"pinned"`

	// Time when a node last saw that the storage has all that a restore needs: at the end of the
	// backup, or in a verification. Absent if no node has
	ProvedAt *time.Time `json:"proved_at,omitempty"`

	// Time of the last successful restore drill of the backup
	TestedAt *time.Time `json:"restore_tested_at"`

	// Why a restore drill of the backup has failed, until a later one passes
	DrillError string `json:"drill_error,omitempty"`

	// Hold that protects the backup from expiry and deletion until a set time
	Hold *Hold `json:"hold,omitempty"`

	// Only for an import: the time at which another program has backed up its files
	TakenAt *time.Time `json:"taken_at,omitempty"`

	BinFields
	rest.Origin
	ConditionFields

	// The mounts that keep it from being deleted
	Mounts []Mount `json:"mounts,omitempty"`

	// The state was recovered, and the repository may have newer backups that the grid has yet to find
	NewerUnknown bool `json:"newer_unknown,omitempty"`

	// Name of the unavailable storage for which a restore would wait; absent if the backup can be read now
	AwaitedStorage string `json:"awaited_storage,omitempty"`

	// Where it was read; absent before it has ended, and for backups of versions before 0.12.0
	Machine *model.Machine `json:"machine,omitempty"`

	// postgres, disk or vm; absent for files and commands, and before the backup has ended
	SourceKind string `json:"source_kind,omitempty"`

	// The PostgreSQL server that was read, or the virtual machine and whether it was off
	ReadFrom string `json:"read_from,omitempty"`

	// For a PostgreSQL server: the time that this backup can restore, by the server's clock
	Covers []model.Span `json:"covers,omitempty"`

	// The parts of that time that no other backup has; absent in lists
	OnlyCovers []model.Span `json:"only_covers,omitempty"`
}

func backupTable(v *fsm.View) table.Table[fsm.Backup] { return v.Backups }
func backupMeta(b *fsm.Backup) *table.Meta            { return &b.Meta }
func backupID(b *fsm.Backup) string                   { return b.ID }

func showBackup(a *rest.API, v *fsm.View, b *fsm.Backup) Backup {
	out := Backup{
		Meta:       rest.MetaOf(&b.Meta),
		Run:        showRun(a, v, b.ID, &b.Run, b.Stats),
		Client:     model.ClientName(v, b.Client),
		TaskID:     b.Task,
		ClientID:   b.Client,
		Repository: model.RepositoryName(v, b.Repository),
		Storages:   model.CurrentStorageNames(v, storagesOf(v, b)),
		Level:      string(b.Level),
		Snapshot:   b.Snapshot,
		Until:      model.TimeOrNil(b.StartDeadline),
		Priority:   b.Priority,
		Pinned:     b.Pinned,
		Hold:       showHold(b.Hold),
		ProvedAt:   model.TimeOrNil(b.ProvedAt),
		Anomaly:    b.Anomaly,
		Screening:  showScreening(b.Screening),
		Escapes:    showEscapes(v, b),
		Omissions:  showOmissions(b),
		TakenAt:    model.TimeOrNil(b.TakenAt),
		Mounts:     showMounts(a, b),
		Machine:    model.ShowMachine(b.Host, b.MachineID),
		SourceKind: fsm.ValueOf(b.Cursor).Kind,
		ReadFrom:   fsm.ValueOf(b.Cursor).ReadFrom,
		Covers:     model.ShowCovers(b.Cursor),
		BinFields:  showBin(a, v, b),
		Origin:     rest.Origin{Origin: fsm.OriginCluster},
	}

	out.NewerUnknown = v.MayHaveUnknownSuccessor(b, table.At(a.Now()))
	showCondition(v, b, &out)
	showGoodBackups(v, b, &out)
	if model.ServerOfBackup(b) != "" {
		showForeignBackup(v, b, &out)
	} else if b.Status.Waits() && out.WaitsFor == nil {
		out.WaitsFor = showWait(v, placement.BackupWait(v, b))
	}

	if b.Bin != nil {
		out.Snapshot = "" // like any deleted backup
	}
	if b.Task != "" {
		out.Task = model.TaskName(v, b.Task)
	}
	if b.Slot != 0 {
		out.Slot = rest.NullIfEmpty(b.Slot.String())
	}

	return out
}

// showForeignBackup adds the server's own data about a backup.
func showForeignBackup(v *fsm.View, b *fsm.Backup, out *Backup) {
	out.Origin = rest.RemoteOrigin(v, b.Node, b.UpdatedAt)
	out.TaskID, out.ClientID = "", ""
	if task, ok := v.RemoteObject(b.Node, fsm.ServerTask, b.Task); ok {
		out.TaskID = task.ID
		out.ClientID = fsm.RemoteObjectID(b.Node, fsm.ServerClient, task.Parent)
	}

	m, ok := v.RemoteObject(b.Node, fsm.ServerResult, b.Snapshot)
	if !ok {
		return
	}

	shown := rest.RemoteDocument(m.Doc)
	n, ok := shown["dataSize"].(float64)
	if ok && out.Stats.Bytes == 0 {
		out.Stats.Bytes = int64(n)
	}

	ms, ok := shown["stopTime"].(float64)
	if ok && ms > 0 && out.FinishedAt == nil {
		out.FinishedAt = model.TimeOrNil(table.At(time.UnixMilli(int64(ms))))
	}
}

// BackupNoun defines backups, including those that SEP sesam servers make for the cluster.
func BackupNoun() rest.Noun[fsm.Backup, Backup] {
	return rest.Noun[fsm.Backup, Backup]{
		Name:         "backups",
		Right:        fsm.BackupsRead,
		OperationID:  "listBackups",
		Summary:      "List backups",
		HasTopic:     true,
		Table:        backupTable,
		Meta:         backupMeta,
		Show:         showBackup,
		Redact:       redactBackup,
		HideCommands: hideOutputInBackup,
		DefaultSort:  "-created_at",
		RemoteRows:   model.ForeignBackups,
		Scope:        withoutUndoBackups,
		Filters: []listing.Filter[fsm.Backup]{
			{
				Name:          "status",
				Summary:       "Status of the backup",
				AllowedValues: append(runStatuses(), string(model.UnknownOnServer)),
				Index:         "status",
				Has:           func(b *fsm.Backup, key string) bool { return string(b.Status) == key },
			},
			backupsByClient(),
			backupsByTask(),
			rest.ByNode("node", func(b *fsm.Backup, key string) bool { return b.Node == key }),
			rest.ByServer(model.ServerOfBackup),
			rest.ByLabel(func(v *fsm.View, b *fsm.Backup) map[string]string {
				return model.LabelsOfTask(v, b.Client, b.Task)
			}),
			listing.Bool("pinned", "Only pinned or only unpinned backups", func(b *fsm.Backup) bool {
				return b.Pinned
			}),
			listing.Bool("bin", "Only backups in the bin, or only the others", func(b *fsm.Backup) bool {
				return b.Bin != nil
			}),
			byLost, byCondition, byUsable, byReadable, byRoutine, byEncrypted,
			listing.Since("from", "Only backups created at or after this time", func(b *fsm.Backup) table.Time {
				return cmp.Or(b.TakenAt, b.CreatedAt)
			}),
			listing.Before("to", "Only backups created before this time", func(b *fsm.Backup) table.Time {
				return cmp.Or(b.TakenAt, b.CreatedAt)
			}),
		},
		Orders: []listing.Order[fsm.Backup]{
			listing.ByCreation(table.CreatedIndex, backupMeta),
			listing.ByChange(backupMeta),
			listing.ByTime("started_at", "", (*fsm.Backup).Date),
			listing.ByTime("finished_at", "", func(b *fsm.Backup) table.Time { return b.FinishedAt }),
			listing.ByNumber("status", func(b *fsm.Backup) int64 {
				return rest.SeverityRank(health.RunStatuses(), b.Status)
			}),
			listing.ByComputedText("task", func(v *fsm.View, b *fsm.Backup) string {
				return model.TaskName(v, b.Task)
			}),
			listing.ByComputedText("client", func(v *fsm.View, b *fsm.Backup) string {
				return model.ClientName(v, b.Client)
			}),
			listing.ByComputedText("node", func(v *fsm.View, b *fsm.Backup) string {
				return model.NodeName(v, b.Node)
			}),
			listing.ByNumber("bytes", func(b *fsm.Backup) int64 { return b.Stats.Bytes }),
			listing.ByNumber("new_bytes", func(b *fsm.Backup) int64 { return b.Stats.NewBytes }),
			listing.ByNumber("files", func(b *fsm.Backup) int64 { return b.Stats.Files }),
		},
		MatchRelated: func(v *fsm.View, q string) func(b *fsm.Backup) bool {
			clients := model.ClientsLike(v, q)
			tasks := model.TasksLike(v, q)
			nodes := model.NodesLike(v, q)

			return func(b *fsm.Backup) bool {
				if clients[b.Client] || tasks[b.Task] || nodes[b.Node] {
					return true
				}

				return model.ServerOfBackup(b) != "" && model.AnyContains(q, b.Task, b.Client)
			}
		},
		RelatedKeys: func(v *fsm.View, q string) map[string]map[string]bool {
			return map[string]map[string]bool{
				"client": model.ClientsLike(v, q),
				"task":   model.TasksLike(v, q),
				"node":   model.NodesLike(v, q),
			}
		},
		ChangedSince: func(v *fsm.View, index uint64) iter.Seq[*fsm.Backup] {
			return listing.Chain(v.Backups.Since(index), model.LaunchedSince(v, index))
		},
		IsRunning: func(b *fsm.Backup) bool { return b.Status.Live() },
		Routes: []rest.Route{
			rest.Post("/v1/backups", fsm.BackupsRun, "createBackup",
				"Run a task, or back up a source without a task", rest.Create("/v1/backups/", createBackup)),
			rest.Get("/v1/backups/{backup}", fsm.BackupsRead, "getBackup",
				"Get a backup by its id, the start of its id, or the name of its task",
				rest.Handle(getBackup), rest.UsableParam).ForAnyBackup(),
			rest.Get("/v1/backups/{backup}/log", fsm.BackupsRead, "getBackupLog",
				"Get the log of a backup", rest.Handle(backupLog), logParams()...).ForAnyBackup(),
			rest.Get("/v1/backups/{backup}/warnings", fsm.BackupsRead, "listBackupWarnings",
				"List the warnings of a backup", rest.Handle(backupWarnings), rest.PageParams()...).ForAnyBackup(),
			rest.Patch("/v1/backups/{backup}", fsm.DataWrite, "protectBackup",
				"Change the pin or hold of a backup; releasing it needs backups:delete",
				rest.HandleJSON(protectBackup)),
			rest.Delete("/v1/backups/{backup}", fsm.BackupsDelete, "deleteBackup",
				"Delete a backup", rest.NoContent(deleteBackup)),
			rest.Post("/v1/backups/{backup}/accept", fsm.DataWrite, "acceptBackup",
				"Accept a suspicious or incomplete backup, and its series", rest.Handle(acceptBackup)),
			rest.Post("/v1/backups/{backup}/reject", fsm.DataWrite, "rejectBackup",
				"Mark a backup and the later ones of its task as suspicious", rest.Handle(rejectBackup)),
			rest.Post("/v1/backups/{backup}/cancel", fsm.BackupsRun, "cancelBackup",
				"Cancel a backup", rest.Handle(cancelBackup)).ForAnyBackup(),
			rest.Post("/v1/backups/{backup}/rerun", fsm.BackupsRun, "rerunBackup",
				"Repeat a backup that did not succeed",
				rest.CreateNoBody("/v1/backups/", rerunBackup)).ForAnyBackup(),
		},
	}
}

func applyBackupCommand(c *rest.Call, cmd fsm.Command) (Backup, error) {
	b, err := rest.ApplyAndGet(c, cmd, "backup", backupTable)
	if err != nil {
		return Backup{}, err
	}
	return showVisibleBackup(c, b), nil
}

func getBackup(c *rest.Call) (Backup, error) {
	if _, err := c.BoolParam(rest.UsableParam.Name); err != nil {
		return Backup{}, err
	}
	if b := model.ForeignBackup(c.View, c.PathParam("backup")); b != nil {
		return showVisibleBackup(c, b), c.MustSee(c.View.GuardsOf(b))
	}

	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Backup{}, err
	}

	out := showVisibleBackup(c, b)
	out.OnlyCovers = model.ShowSpans(coveredOnlyBy(c.View, b))

	return out, nil
}

func cancelBackup(c *rest.Call) (Backup, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return Backup{}, err
	}
	return applyBackupCommand(c, &command.CancelBackup{ID: id, IfIndex: index})
}

// deleteBackup puts a backup into the bin. The row remains, with the status deleted.
func deleteBackup(c *rest.Call) error {
	if b := model.ForeignBackup(c.View, c.PathParam("backup")); b != nil {
		return cmp.Or[error](c.MustSeeRow(b), fsm.Errorf(fsm.Conflict,
			"bcm never deletes savesets; let this one expire, or delete it on %s", model.NodeName(c.View, b.Node)))
	}

	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return err
	}

	b, _ := c.View.Backups.Get(id)
	lost := coveredOnlyBy(c.View, b)
	if _, err := c.Apply(&command.DeleteBackup{ID: id, IfIndex: index, Job: pki.NewID()}); err != nil {
		return err
	}

	for _, s := range lost {
		c.Notice(fmt.Sprintf("the database can no longer be restored to a time between %s and %s", s.From, s.To))
	}

	return nil
}
