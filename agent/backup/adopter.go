package backup

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/pki"
)

// A description keeps the sealed password and the name of a repository beside its data, so that the
// cluster key opens it even if the state is older than the repository.
//
// Each backup calls [storeDescription]. The blob's name depends on its content, so it never changes; a renamed
// repository gets a further one. The name begins with "kopia.", because the engine ignores such blobs,
// and storages copy them but never trim them.
//
// On the leader, an [Adopter] reads the descriptions of the repositories that storages have and the
// state lacks, and adopts them.

const (
	// actor is the author of the adopter's commands in the audit trail.
	actor = "system:adopt"
	// checkEvery is how often the adopter looks for unknown repositories.
	checkEvery = time.Second
	// storageTimeout is how long a read waits for a storage that doesn't answer.
	storageTimeout = 5 * time.Second
	// A storage may lack a description only for a while, so the search is repeated with these pauses.
	firstPause, maxPause = 5 * time.Second, time.Hour
)

var errNoStorage = errors.New("no storage with its data is online")

// AdoptionCluster is the part of the managers' interface that an [Adopter] uses.
type AdoptionCluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Adopter reads the descriptions of unknown repositories, and adopts those that need no decision.
// All fields are required.
type Adopter struct {
	Cluster AdoptionCluster
	Key     pki.Key      // of the cluster
	Peers   *agent.Peers // connects to the storages
	Log     hclog.Logger
}

// search is the last unsuccessful search for the description of a repository.
type search struct {
	index    uint64 // of the repository's row, which changes with each report of a storage
	failures int
	at       time.Time
}

// Run is a task of the leader, and returns when the term ends.
func (a *Adopter) Run(term context.Context) error {
	searches := make(map[string]search)
	for backoff.Sleep(term, checkEvery) == nil {
		v, err := a.Cluster.View(term, fsm.Local())
		if err != nil {
			return err
		}

		// All names are read first, to notice those that several repositories have.
		a.describeAll(term, v, searches)
		if v, err = a.Cluster.View(term, fsm.Local()); err != nil {
			return err
		}

		for f := range v.UnknownRepositories() {
			if v.WhyNotAdopted(f) != "" {
				continue
			}
			if _, err := a.Cluster.Apply(term, actor, &command.AdoptRepository{ID: f.ID}); err != nil {
				return err
			}

			a.Log.Warn("adopted a repository that the state did not know", "id", f.ID, "name", f.Label())
		}
	}

	return nil
}

// describeAll searches for the descriptions that are due.
func (a *Adopter) describeAll(ctx context.Context, v *fsm.View, searches map[string]search) {
	silent := make(map[string]bool)
	for f := range v.UnknownRepositories() {
		last := searches[f.ID]
		due := last.index != f.Index || time.Since(last.at) >= backoff.Delay(firstPause, maxPause, last.failures)
		if f.IsDescribed() || !due || ctx.Err() != nil {
			continue
		}

		cmd, err := a.search(ctx, v, f.ID, silent)
		if err == nil && (cmd.Obstacle == "" || cmd.Obstacle != f.Obstacle) {
			_, err = a.Cluster.Apply(ctx, actor, cmd)
		}
		if err != nil {
			a.Log.Warn("the description of an unknown repository was not read", "id", f.ID, "error", err)
			last.failures = min(last.failures, 3) // the storage may be back soon
		}

		searches[f.ID] = search{f.Index, last.failures + 1, time.Now()}
	}
}

// search reads the description of a repository from any of its storages. It reports an obstacle only
// if all of them have answered. silent collects the storages that haven't, which are not asked again.
func (a *Adopter) search(
	ctx context.Context,
	v *fsm.View,
	id string,
	silent map[string]bool,
) (*command.DescribeRepository, error) {
	cmd := &command.DescribeRepository{ID: id, Obstacle: fsm.UndescribedRepository}
	var failure error

	for _, u := range v.CopiesFound(id) {
		n, ok := v.Nodes.Get(u.Storage)
		if !ok || !n.Serves() || silent[n.ID] {
			failure = errNoStorage
			continue
		}

		c, err := blob.NewClient(a.Peers.Client(n.ID), []string{"https://" + n.Addresses.Storage}, id,
			blob.Options{OutageTimeout: storageTimeout, Log: a.Log.With("storage", n.Name)})
		if err != nil {
			return nil, err
		}

		d, obstacle, err := read(ctx, c, a.Key, id)
		switch {
		case err != nil:
			failure, silent[n.ID] = err, true
		case obstacle == "":
			return &command.DescribeRepository{ID: id, Description: d}, nil
		case obstacle == fsm.ForeignRepository:
			cmd.Obstacle = obstacle
		}
	}

	return cmd, failure
}
