package health

import (
	"fmt"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// DescribeGain says in a clause what moves bring, "" if nothing.
func DescribeGain(v *fsm.View, g fsm.BalanceGain) string {
	if g.Storage == "" {
		return ""
	}
	return fmt.Sprintf("the load of %s falls from %d %% of an even share to %d %%",
		model.NodeName(v, g.Storage), g.Before, g.After)
}

// checkBalance tells an upgraded grid what automatic moves would bring, until somebody decides.
func (a *collector) checkBalance() {
	gain := a.View.BalanceRule().Gain
	n, ok := a.View.Nodes.Get(gain.Storage)
	if !ok || !a.Sees(n) {
		return
	}

	a.add(problem{
		severity: notice,
		kind:     alerttype.StoragesUneven,
		impact:   ImpactOther,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		harm:     "The storages are used unevenly, and automatic moves are off since the upgrade",
		cause:    fmt.Sprintf("If %s move, %s", bytesize.Format(gain.Bytes), DescribeGain(a.View, gain)),
		nextStep: "See the plan with bcm storage balance --dry-run. Then allow the moves, or refuse with =false",
		command:  "bcm settings set --auto-balance",
	})
}
