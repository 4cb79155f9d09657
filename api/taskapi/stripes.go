package taskapi

import (
	"fmt"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// storedStripes checks a number of stripes, which may be nil. One is stored as 0, the unset value.
func storedStripes(stripes *int) (*int, error) {
	switch {
	case stripes == nil:
	case *stripes < 1 || *stripes > fsm.MaxStripes:
		return nil, rest.Invalid("stripes", "must be between 1 and %d", fsm.MaxStripes)
	case *stripes == 1:
		return new(0), nil
	}

	return stripes, nil
}

// stripesNote names the risk of a client's stripes, and what keeps them from working.
func stripesNote(v *fsm.View, c *fsm.Client) string {
	r, ok := v.Repositories.Get(c.Repository)
	wanted := v.WantedStripes(c.Repository)
	if !ok || wanted < 2 {
		return ""
	}

	var notes []string
	if wanted > c.Stripes {
		notes = append(notes, fmt.Sprintf("Another client has given the shared repository %d stripes.", wanted))
	}
	if v.WantedCopies(r.ID) == 1 {
		notes = append(notes, fmt.Sprintf("With one copy, the risk grows: if any of the %d storages is lost, "+
			"nearly all backups are damaged. Keep two copies.", wanted))
	}

	used := map[string]bool{}
	for _, volume := range fsm.OpenVolumes(v.Tables, r) {
		used[volume.Primary()] = true
	}
	if found := v.CountStripeStorages(c); found < wanted {
		notes = append(notes, fmt.Sprintf("It can use only %s; add some, or widen its placement.",
			fsm.Plural(found, "storage")))
	} else if r.HasData && len(used) < wanted && !placement.New(v, v.At.Time()).Stripes(r).Changes(r) {
		notes = append(notes, fmt.Sprintf("Backups write to only %s now. A further stripe needs a suitable storage "+
			"that is online and at most 80 %% full.", fsm.Plural(len(used), "storage")))
	}

	return strings.Join(notes, " ")
}
