package orders

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/table"
	"bcm/pki"
)

// AddDescriptions gives each order for a backup the sealed description of its repository. Their changes
// need not wake a node, so they don't count for the version of the orders.
func AddDescriptions(key pki.Key, o fsm.Orders, v *fsm.View) {
	for i, item := range o.Items {
		if item.Kind != fsm.BackupOrder || item.Repository == nil {
			continue
		}

		if r, ok := v.Repositories.Get(item.Repository.Namespace); ok {
			plain := table.MustEncode(v.Describe(r))
			o.Items[i].Description = pki.SealRepeatably(key, catalog.DescriptionContext(r.ID), plain)
		}
	}
}
