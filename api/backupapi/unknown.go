package backupapi

import (
	"errors"
	"slices"
	"time"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// UnknownRepository is a repository that storages have, but the cluster's state doesn't: the state
// is older than the repository, or a user has removed it.
type UnknownRepository struct {
	rest.Meta

	// Name that it had; empty if it isn't known
	Name string `json:"name"`

	// Names of up to eight clients that it had
	Clients []string `json:"clients"`

	// Names of the storages with its data
	Storages []string `json:"storages"`

	// Size of all copies together
	Bytes int64 `json:"bytes"`

	// Whether the cluster has its password, so that it can be adopted
	Readable bool `json:"readable"`

	// Why the cluster doesn't adopt it by itself; empty if it is about to
	Reason string `json:"reason"`

	// When a user removed it; null if nobody has
	RemovedAt *time.Time `json:"removed_at"`

	// When the storages delete the copies of a removed repository
	OldCopies []health.OldCopies `json:"old_copies,omitempty"`
}

// AdoptInput names an adopted repository.
type AdoptInput struct {
	// Defaults to the name that it had
	Name string `json:"name,omitempty"`
}

func foundMeta(f *fsm.FoundRepository) *table.Meta { return &f.Meta }

func showUnknown(_ *rest.API, v *fsm.View, f *fsm.FoundRepository) UnknownRepository {
	out := UnknownRepository{
		Meta:      rest.MetaOf(&f.Meta),
		Name:      f.Description.Name,
		Clients:   append([]string{}, f.Description.Clients...),
		Storages:  []string{},
		Readable:  f.IsDescribed(),
		Reason:    v.WhyNotAdopted(f),
		RemovedAt: model.TimeOrNil(f.RemovedAt),
	}

	for _, u := range v.UnknownCopies(f) {
		out.Bytes += u.Used()
		if name := model.NodeName(v, u.Storage); !slices.Contains(out.Storages, name) {
			out.Storages = append(out.Storages, name)
		}
	}

	for _, namespace := range f.Namespaces() {
		volume := &fsm.Repository{ID: namespace}
		out.OldCopies = append(out.OldCopies, health.OldCopiesOfRepository(v, volume)...)
	}

	out.OldCopies = slices.DeleteFunc(
		out.OldCopies,
		func(o health.OldCopies) bool { return o.State == health.OldCopyKept },
	)

	return out
}

// UnknownRepositoryNoun defines the repositories that only storages have.
func UnknownRepositoryNoun() rest.Noun[fsm.FoundRepository, UnknownRepository] {
	return rest.Noun[fsm.FoundRepository, UnknownRepository]{
		Name:        "unknown-repositories",
		Right:       fsm.DataRead,
		OperationID: "listUnknownRepositories",
		Summary:     "List the repositories that storages have, but the cluster's state doesn't",
		Table:       func(v *fsm.View) table.Table[fsm.FoundRepository] { return v.FoundRepositories },
		Meta:        foundMeta,
		Show:        showUnknown,
		DefaultSort: "name",
		Scope: func(c *rest.Call) ([]listing.Condition[fsm.FoundRepository], error) {
			return listing.FixedCondition(listing.Filter[fsm.FoundRepository]{
				Has: func(f *fsm.FoundRepository, _ string) bool { return isListed(c, f) },
			}, ""), nil
		},
		Orders: []listing.Order[fsm.FoundRepository]{
			listing.ByName("name", (*fsm.FoundRepository).Label),
			listing.ByCreation("", foundMeta),
		},
		MatchRelated: func(_ *fsm.View, q string) func(f *fsm.FoundRepository) bool {
			return func(f *fsm.FoundRepository) bool { return model.AnyContains(q, f.Description.Name) }
		},
		Routes: []rest.Route{
			rest.Post("/v1/repositories/{repository}/adopt", fsm.DataWrite, "adoptRepository",
				"Add an unknown repository to the cluster's state", rest.HandleOptionalJSON(adoptRepository)),
			rest.Delete("/v1/repositories/{repository}", fsm.BackupsDelete, "removeRepository",
				"Delete an unknown repository, or one without clients and backups, on all storages",
				rest.NoContent(removeRepository)),
		},
	}
}

func isListed(c *rest.Call, f *fsm.FoundRepository) bool {
	return len(c.View.UnknownCopies(f)) > 0 && fsm.MaySeeFound(c.View.Access(c.User), f)
}

// findUnknown returns the unknown repository with the id or the former name in the path, nil if there
// is none.
func findUnknown(c *rest.Call) (*fsm.FoundRepository, error) {
	ref := c.PathParam("repository")

	var named []*fsm.FoundRepository
	for f := range c.View.UnknownRepositories() {
		if f.ID == ref && isListed(c, f) {
			return f, nil
		}
		if f.Description.Name == ref && isListed(c, f) {
			named = append(named, f)
		}
	}

	switch len(named) {
	case 0:
		return nil, nil
	case 1:
		return named[0], nil
	}

	return nil, fsm.Errorf(fsm.Conflict, "%d unknown repositories had the name %s; use one of the IDs that "+
		"bcm storage repository unknown lists", len(named), ref)
}

func adoptRepository(c *rest.Call, in *AdoptInput) (Repository, error) {
	f, err := findUnknown(c)
	if err != nil {
		return Repository{}, err
	}

	if f == nil {
		r, err := rest.FindVisible(c, c.View.Repositories, "repository")
		if err != nil {
			return Repository{}, adviseListing(err)
		}

		return Repository{}, fsm.Errorf(fsm.Conflict, "the cluster has repository %s already", r.Ref())
	}

	r, err := rest.ApplyAndGet(c, &command.AdoptRepository{ID: f.ID, Name: in.Name}, "repository", repositoryTable)
	if err != nil {
		return Repository{}, err
	}

	return ShowRepository(c, r), nil
}

// removeRepository needs the id of an unknown repository, so that a name never selects the wrong one.
func removeRepository(c *rest.Call) (err error) {
	cmd := &command.RemoveRepository{ID: c.PathParam("repository")}
	f, found := c.View.FoundRepositories.Get(cmd.ID)
	if !found || !isListed(c, f) {
		cmd.ID, cmd.IfIndex, err = rest.ChangeTarget(c, c.View.Repositories, "repository", repositoryID)
	}

	if err == nil {
		_, err = c.Apply(cmd)
	}

	return adviseListing(err)
}

// adviseListing adds to the error about a repository that wasn't found where to look for it.
func adviseListing(err error) error {
	var cause *fsm.Error
	if !errors.As(err, &cause) || cause.Code != fsm.NotFound {
		return err
	}

	advised := *cause
	advised.Message += "; bcm storage repository unknown lists the IDs of those that only storages have"

	return &advised
}
