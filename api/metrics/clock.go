package metrics

import (
	"bcm/api/model"
	"bcm/fsm"
)

// collectClocks sends the metrics of the cluster's time and of wrong clocks.
func (s *stateCollector) collectClocks(put emitFunc, v *fsm.View) {
	put("bcm_clock_ahead_seconds", "How far the cluster's time is ahead of this manager's clock.",
		max(0, v.At.Time().Sub(s.Now()).Seconds()))
	put("bcm_clock_unconfirmed", "1 while nothing expires, because a step of the time is not confirmed.",
		boolValue(v.Clock().Unconfirmed()))

	for id, offset := range s.Cluster.WrongClocks() {
		put("bcm_node_clock_offset_seconds", "How far a node's clock is ahead; only for clocks that are wrong.",
			offset.Seconds(), "node", model.NodeName(v, id))
	}
}
