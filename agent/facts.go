package agent

import (
	"cmp"
	"context"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	factsEvery  = 5 * time.Second // how often the facts are compared
	factsMaxAge = time.Minute     // how long a small change of capacity may stay unreported
)

// reportFacts reports the node's version, addresses and capacity when they have changed enough, and again
// in each new era, because a restored cluster may not know them, and older formats couldn't store all of them.
func (a *Agent) reportFacts(ctx context.Context) error {
	if a.cfg.Facts == nil {
		return nil
	}

	var reported command.ReportNode
	var reportedAt time.Time
	var reportedEra era
	for {
		current, now := a.cfg.Facts(), a.era()
		due := now != reportedEra || reportedAt.IsZero() ||
			worthReporting(reported, current, time.Since(reportedAt))
		if due && a.sendFacts(ctx, current) {
			first := reportedAt.IsZero()
			reported, reportedEra = current, cmp.Or(now, a.era())
			reportedAt = time.Now()

			if first {
				continue // a storage raises its mark now
			}
		}

		select {
		case <-time.After(jitter(factsEvery)):
		case <-a.cfg.FactsChanged:
		case <-ctx.Done():
			return nil
		}
	}
}

// sendFacts reports the facts once, and returns whether the cluster has applied them.
func (a *Agent) sendFacts(ctx context.Context, facts command.ReportNode) bool {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	facts.ID = a.cfg.Node
	if err := a.cfg.Cluster.Report(ctx, a.cfg.Node, &facts); err != nil {
		a.log.Debug("could not report facts", "error", err)
		return false
	}

	if a.cfg.FactsAccepted != nil {
		a.cfg.FactsAccepted()
	}

	return true
}

// era is a period in which the cluster keeps the facts as it has stored them.
type era struct {
	epoch   uint64
	formats int
}

// era returns the era of the newest accepted answer.
func (a *Agent) era() era {
	a.mu.Lock()
	defer a.mu.Unlock()
	return era{a.newestOrders.Epoch, a.newestOrders.Formats}
}

// worthReporting reports whether the facts have changed enough for a report. Each one is an entry
// in the replicated log, so a disk that fills slowly must not cause one for every byte.
func worthReporting(reported, current command.ReportNode, age time.Duration) bool {
	before, after := reported.Capacity, current.Capacity
	reported.Capacity = fsm.Capacity{}
	current.Capacity = fsm.Capacity{}
	if reported != current || before.Total != after.Total || before.Lost != after.Lost {
		return true
	}
	if before.Mark != after.Mark {
		return true // until the cluster knows it, an image without the latest uploads would go unnoticed
	}
	if before == after {
		return false
	}

	filesChange := max(before.FreeFiles-after.FreeFiles, after.FreeFiles-before.FreeFiles)
	if before.Files != after.Files || filesChange > after.Files/100 {
		return true
	}

	bytesChange := max(before.Used-after.Used, after.Used-before.Used, before.Free-after.Free, after.Free-before.Free)
	return age > factsMaxAge || bytesChange > after.Total/100
}
