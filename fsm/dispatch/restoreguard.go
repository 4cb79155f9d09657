package dispatch

import "bcm/fsm"

// withholdUnguarded makes an order incomplete if its node would not restore safely, so that the node
// refuses it. The job may have been assigned before the managers' upgrade, or the node may have been downgraded since.
func withholdUnguarded(v *fsm.View, o *fsm.Order, node string) {
	n, ok := v.Nodes.Get(node)
	if ok && o.Restore != nil && !o.Restore.IsGuardedBy(n) {
		o.Restore = nil
	}
}
