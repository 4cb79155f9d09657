package api

import (
	"bcm/api/copies"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
)

// ReclaimInput selects the old copies to delete on a storage.
type ReclaimInput struct {
	Repository string `json:"repository,omitempty" doc:"Id or name; defaults to all whose old copies are kept"`
}

// Reclaimed lists the old copies that were released for deletion.
type Reclaimed struct {
	Repositories []string `json:"repositories" doc:"Names of the repositories whose old copies were released"`
}

func reclaimNode(c *call, in *ReclaimInput) (Reclaimed, error) {
	n, err := find(c.view.Nodes, "node", c.param("node"))
	if err != nil {
		return Reclaimed{}, err
	}

	chosen := visible(c, c.view.Repositories, copies.KeptOn(c.view, n.ID))
	if in.Repository != "" {
		r, ok := c.view.Repositories.Find(in.Repository)
		if !ok || !c.sees(r) {
			return Reclaimed{}, invalid("repository", "no repository %q", in.Repository)
		}
		chosen = []*catalog.Repository{r}
	}

	out := Reclaimed{Repositories: []string{}}
	cmd := &catalogcmd.ReleaseCopies{Storage: n.ID}
	for _, r := range chosen {
		out.Repositories = append(out.Repositories, r.Name)
		cmd.Repositories = append(cmd.Repositories, r.ID)
	}

	if len(chosen) > 0 {
		_, err = c.apply(cmd)
	}

	return out, err
}
