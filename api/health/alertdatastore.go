package health

import (
	"fmt"
	"slices"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// knowsSpace is false if the datastores can't be read, or if none has a size. A single one may have no limit.
func (c *serverCheck) knowsSpace() bool {
	stores := slices.Collect(model.ObjectsOf(c.View, c.server.ID, fsm.ServerDatastore))
	hasSize := slices.ContainsFunc(stores, func(m *fsm.RemoteObject) bool { return m.Total > 0 })

	return len(unreadLists(c.server, fsm.CanDatastores)) == 0 && (hasSize || len(stores) == 0)
}

func (c *serverCheck) checkDatastores() {
	for m := range model.ObjectsOf(c.View, c.server.ID, fsm.ServerDatastore) {
		name := "Datastore " + m.Name + " of " + c.name
		p := problem{
			severity: warning,
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(c.View.Repositories.Name(), m.ID, m.Name),
			related:  &c.node,
		}

		if !slices.Contains([]string{"", "OK", "ONLINE"}, strings.ToUpper(m.State)) {
			p.kind = alerttype.StorageUnreachable
			p.harm = name + " may store no backups"
			p.cause = fmt.Sprintf("The server reports its status as %q", m.State)
			p.nextStep = "Check it on the SEP sesam server"
			c.add(p)
		}

		space := SpaceOf(m)
		if space == nil || !space.NearlyFull {
			continue
		}

		p.kind = alerttype.StorageNearlyFull
		p.harm = name + " will soon store no more backups"
		p.cause = fmt.Sprintf("Only %s of %s is free", bytesize.Format(space.Free), bytesize.Format(space.Total))
		p.nextStep = "Enlarge it on the SEP sesam server, or free space there"
		if space.Free == 0 {
			p.harm, p.cause = name+" can store no more backups", "It is full"
		}

		c.add(p)
	}
}
