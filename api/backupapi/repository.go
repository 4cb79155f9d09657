package backupapi

import (
	"slices"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Repository stores the backups of one or more clients on storage nodes. It has one encryption
// password, and stores identical data only once.
type Repository struct {
	rest.Meta
	Name string `json:"name"`

	// Maximum size of each copy in bytes, over all volumes; 0 means no limit
	Quota int64 `json:"quota"`

	// Names of the storages of the first volume; the first is the primary, to which backups are written
	Storages []string `json:"storages"`

	// Names of the clients that use the repository
	Clients []string `json:"clients"`

	// Whether a backup was ever started in the repository
	Filled bool `json:"filled"`

	// The worst that is known: damaged, lost (some of its backups), offline, gone (a storage has left the grid),
	// few_copies (than its clients want), behind, ahead, copying, partly_offline, whole or unused. Absent for a
	// datastore of a SEP sesam server
	State string `json:"state,omitempty"`

	// Number of copies that its clients want
	CopiesWanted int `json:"copies_wanted,omitempty"`

	// Copy on each storage, in the order of storages
	Copies []health.Copy `json:"copies"`

	// Bytes of the largest copy of each volume, with deleted data that is still kept
	Used int64 `json:"used"`

	// Days until the quota is used up; 0 if it is
	QuotaFullIn *int64 `json:"quota_full_in_days,omitempty"`

	// Data on storages that the repository has left
	OldCopies []health.OldCopies `json:"old_copies,omitempty"`

	// All volumes, the oldest first; absent if there is only one
	Volumes []health.Volume `json:"volumes,omitempty"`

	// Whether it continues on another storage when one is full, if the cluster's settings allow that
	AutoExtend *bool `json:"auto_extend,omitempty"`

	// Set if this is only a further volume: the name of its repository
	VolumeOf string `json:"volume_of,omitempty"`

	// The running or last repair
	Repair *Repair `json:"repair,omitempty"`

	// Space of a datastore of a SEP sesam server, if the server reports it
	Space *health.DatastoreSpace `json:"space,omitempty"`

	rest.Origin
}

// RepositoryChange changes a repository. Omitted fields stay the same.
type RepositoryChange struct {
	Name  *string `json:"name,omitempty"`
	Quota *int64  `json:"quota,omitempty"`

	// Whether it continues on another storage when one is full
	AutoExtend *bool `json:"auto_extend,omitempty"`
}

func repositoryTable(v *fsm.View) table.Table[fsm.Repository] { return v.Repositories }
func repositoryMeta(r *fsm.Repository) *table.Meta            { return &r.Meta }
func repositoryID(r *fsm.Repository) string                   { return r.ID }

func showRepository(a *rest.API, v *fsm.View, r *fsm.Repository) Repository {
	out := Repository{
		Meta:     rest.MetaOf(&r.Meta),
		Name:     r.Name,
		Quota:    r.Quota,
		Storages: model.NodeNames(v, r.Storages),
		Clients:  []string{},
		Filled:   r.HasData,
		Copies:   []health.Copy{},
		Repair:   showRepair(v, r),
		Origin:   rest.OriginOf(v, r.ID),
	}

	out.Used = health.UsedBytes(v, r)
	out.QuotaFullIn = health.DaysUntilQuotaFull(v, r)
	out.OldCopies = health.OldCopiesOfRepository(v, r)
	out.Volumes = health.VolumesOf(v, r)
	if m, ok := v.RemoteObjects.Get(r.ID); ok {
		out.Space = health.SpaceOf(m)
		if s, ok := v.Servers.Get(m.Server); ok {
			out.Stale = out.Stale || s.MissingCapabilities[fsm.CanDatastores] != ""
		}
	}

	if r.Parent != "" {
		out.VolumeOf = model.RepositoryName(v, r.Parent)
	} else if v.Repositories.Has(r.ID) { // not a data store of a SEP sesam server
		out.AutoExtend = new(!r.NoAutoExtend)
	}

	last, err := a.Metrics.Results.Read()
	if err == nil && v.Repositories.Has(r.ID) {
		out.State, out.CopiesWanted = string(health.RepositoryState(v, r, last)), v.WantedCopies(r.ID)
	}

	for c := range v.Clients.By("repository", v.WholeRepository(r.ID)) {
		out.Clients = append(out.Clients, c.Name)
	}

	for _, id := range r.Storages {
		out.Copies = append(out.Copies, health.CopiesOf(v, r, id))
	}

	return out
}

// RepositoryNoun defines repositories.
func RepositoryNoun() rest.Noun[fsm.Repository, Repository] {
	return rest.Noun[fsm.Repository, Repository]{
		Name:         "repositories",
		Right:        fsm.DataRead,
		OperationID:  "listRepositories",
		Summary:      "List repositories",
		HasTopic:     true,
		Table:        repositoryTable,
		Meta:         repositoryMeta,
		Show:         showRepository,
		Redact:       redactRepository,
		DefaultSort:  "name",
		Scope:        withoutVolumes,
		ChangedSince: changedRepositories,
		RemoteRows:   model.AllForeign(fsm.ServerDatastore, model.ForeignRepository),
		Filters: []listing.Filter[fsm.Repository]{
			rest.ByOrigin(repositoryMeta),
			rest.ByLabel(model.LabelsOfRepository),
			rest.ByNode("storage", func(r *fsm.Repository, key string) bool {
				return slices.Contains(r.Storages, key)
			}),
		},
		Orders: []listing.Order[fsm.Repository]{
			listing.ByIndexedName("name", func(r *fsm.Repository) string { return r.Name }),
			listing.ByNumber("quota", func(r *fsm.Repository) int64 { return r.Quota }),
			listing.ByComputedNumber("used", health.UsedBytes),
			listing.ByComputedNumber("size", health.UsedBytes),
			listing.ByCreation("", repositoryMeta),
			listing.ByChange(repositoryMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(r *fsm.Repository) bool {
			nodes := model.NodesLike(v, q)
			return func(r *fsm.Repository) bool {
				for _, id := range r.Storages {
					if nodes[id] {
						return true
					}
				}

				return false
			}
		},
		Routes: []rest.Route{
			rest.Get("/v1/repositories/{repository}", fsm.DataRead, "getRepository",
				"Get a repository", rest.Handle(getRepository)),
			rest.Patch("/v1/repositories/{repository}", fsm.DataWrite, "updateRepository",
				"Update a repository", rest.HandleJSON(updateRepository)),
			rest.Post("/v1/repositories/{repository}/extend", fsm.DataWrite, "extendRepository",
				"Continue a repository on a further storage", rest.HandleOptionalJSON(extendRepository)),
			rest.Post("/v1/repositories/{repository}/repair", fsm.DataWrite, "repairRepository",
				"Check and heal all copies of a repository", rest.HandleOptionalJSON(repairRepository)),
			rest.Post("/v1/repositories/{repository}/verify", fsm.BackupsRun, "verifyRepository",
				"Verify all backups in a repository",
				rest.StartJobOptionalJSON("/v1/verifications/", verifyRepository)),
			rest.Post("/v1/repositories/{repository}/scrub", fsm.DataWrite, "scrubRepository",
				"Scrub a storage's copy of a repository", rest.StartJobOptionalJSON("/v1/jobs/", scrubRepository)),
			rest.Post("/v1/repositories/{repository}/copy", fsm.DataWrite, "copyRepository",
				"Copy a repository to another storage", rest.StartJobOptionalJSON("/v1/jobs/", copyRepository)),
		},
	}
}

// redactRepository removes the clients and backups that access lists hide from the user.
func redactRepository(c *rest.Call, r *fsm.Repository, shown *Repository) {
	if shown.Repair != nil {
		repair := *shown.Repair
		repair.DamagedBackups = slices.DeleteFunc(slices.Clone(repair.DamagedBackups), func(id string) bool {
			b, ok := c.View.Backups.Get(id)
			return !ok || !c.Sees(b)
		})
		shown.Repair = &repair
	}

	shown.Clients = []string{}
	for client := range c.View.Clients.By("repository", c.View.WholeRepository(r.ID)) {
		if c.Sees(client) {
			shown.Clients = append(shown.Clients, client.Name)
		}
	}
}

// ShowRepository converts a repository to its JSON type, as the user may see it.
func ShowRepository(c *rest.Call, r *fsm.Repository) Repository {
	return rest.ShowTo(c, r, showRepository, redactRepository)
}

func getRepository(c *rest.Call) (Repository, error) {
	if row := rest.FindRemote(c, "repository", fsm.ServerDatastore, model.ForeignRepository); row != nil {
		return ShowRepository(c, row), nil
	}

	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Repository{}, err
	}

	return ShowRepository(c, r), nil
}

func updateRepository(c *rest.Call, in *RepositoryChange) (Repository, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Repositories, "repository", repositoryID)
	if err != nil {
		return Repository{}, err
	}

	cmd := &command.UpdateRepository{
		ID:      id,
		IfIndex: index,
		Name:    in.Name,
		Quota:   in.Quota,
	}
	if in.AutoExtend != nil {
		cmd.NoAutoExtend = new(!*in.AutoExtend)
	}

	r, err := rest.ApplyAndGet(c, cmd, "repository", repositoryTable)
	if err != nil {
		return Repository{}, err
	}

	return ShowRepository(c, r), nil
}

// ScrubInput selects what to scrub.
type ScrubInput struct {
	// Id or name of the storage; defaults to the primary copy
	Storage string `json:"storage,omitempty"`

	// Check only the lost blobs, and stop reporting those that are still missing. Use it for data
	// missing from every copy, after a verification has listed the damaged_backups
	GiveUp bool `json:"give_up,omitempty"`

	// Download and check all data of a copy in a bucket, instead of a sample. The copy's full_scrub
	// has the price. A disk is always read in full
	Full bool `json:"full,omitempty"`
}

// CopyInput selects the copy to update.
type CopyInput struct {
	// Id or name of the target storage; optional if there is only one besides the primary copy
	To string `json:"to,omitempty"`

	// Id or name of the source storage; defaults to the primary copy
	From string `json:"from,omitempty"`

	// Delete all blobs that prunes have deleted on the source, however many there are
	Trim bool `json:"trim,omitempty"`
}

func scrubRepository(c *rest.Call, in *ScrubInput) (Job, error) {
	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Job{}, err
	}

	storage := in.Storage
	if storage == "" && len(r.Storages) > 0 {
		storage = r.Primary()
	}

	return applyJobCommand(c, &command.CreateJob{
		ID:         pki.NewID(),
		Kind:       fsm.ScrubJob,
		Repository: r.ID,
		Node:       storage,
		GiveUp:     in.GiveUp,
		Full:       in.Full,
	})
}

func copyRepository(c *rest.Call, in *CopyInput) (Job, error) {
	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Job{}, err
	}

	to, from := in.To, in.From
	mayHaveMore := hasMoreThanPrimary(c.View, r, from)

	switch {
	case to == "" && mayHaveMore:
		to = r.Primary()
	case to == "" && len(r.Storages) == 2:
		to = r.Storages[1]
	case to == "" && len(r.Storages) < 2:
		return Job{}, fsm.Errorf(fsm.Conflict,
			"repository %s is on only one storage; increase the number of copies of its client first",
			r.Ref())
	case to == "":
		return Job{}, rest.Invalid("to", "must be one of %v", model.NodeNames(c.View, r.Storages[1:]))
	}

	if from == "" && len(r.Storages) > 0 {
		from = r.Primary()
	}

	job := &command.CreateJob{
		ID:         pki.NewID(),
		Kind:       fsm.CopyJob,
		Repository: r.ID,
		Node:       to,
		Storage:    from,
	}

	n, ok := c.View.Nodes.Find(to)
	if ok && n.ID == r.Primary() {
		job.Repair = in.Trim || !mayHaveMore // then it only gets back the blobs that it knows to be lost
	}
	if in.Trim {
		job.Trim = fsm.TrimAll
	}

	return applyJobCommand(c, job)
}

// hasMoreThanPrimary reports whether a storage may have blobs of a repository that the primary doesn't
// know to be missing.
func hasMoreThanPrimary(v *fsm.View, r *fsm.Repository, storage string) bool {
	n, ok := v.Nodes.Find(storage)
	if !ok || len(r.Storages) == 0 || n.ID == r.Primary() {
		return false
	}

	c := v.CopyOn(r, n.ID)
	return c.Usage.Old || c.Usage.KeepReason != "" || c.IsUnmerged() || c.Extra > 0
}
