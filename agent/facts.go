package agent

import (
	"context"
	"time"

	"bcm/backoff"
	"bcm/fsm"
	"bcm/fsm/command/gridcmd"
)

const (
	factsEvery  = 5 * time.Second // how often the facts are compared
	factsMaxAge = time.Minute     // how long a small change of capacity may stay unreported
)

// keepFacts reports the node's facts when they have changed enough, and again in each new
// epoch, because a restored cluster may not know them.
func (a *Agent) keepFacts(ctx context.Context) error {
	if a.cfg.Facts == nil {
		return nil
	}

	var reported gridcmd.ReportNode
	var when time.Time
	var in uint64
	for {
		now, epoch := a.cfg.Facts(), a.epoch()
		now.ID = a.cfg.Node
		if epoch != in || worthReporting(reported, now, time.Since(when)) {
			one, cancel := context.WithTimeout(ctx, reportTimeout)
			err := a.cfg.Cluster.Report(one, a.cfg.Node, &now)
			cancel()

			if err == nil {
				reported = now
				when = time.Now()
				in = epoch
			} else if ctx.Err() == nil {
				a.log.Debug("could not report facts", "error", err)
			}
		}

		if backoff.Sleep(ctx, jitter(factsEvery)) != nil {
			return nil
		}
	}
}

// epoch returns the epoch of the newest accepted answer.
func (a *Agent) epoch() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.newest.Epoch
}

// worthReporting reports whether now differs enough from the last report. Each report is an entry
// in the replicated log, so a disk that fills slowly must not cause one for every byte.
func worthReporting(reported, now gridcmd.ReportNode, age time.Duration) bool {
	was, is := reported.Capacity, now.Capacity
	reported.Capacity = fsm.Capacity{}
	now.Capacity = fsm.Capacity{}
	if reported != now || was.Total != is.Total || was.Lost != is.Lost {
		return true
	}
	if was == is {
		return false
	}

	files := max(was.FreeFiles-is.FreeFiles, is.FreeFiles-was.FreeFiles)
	if was.Files != is.Files || files > is.Files/100 {
		return true
	}

	moved := max(was.Used-is.Used, is.Used-was.Used, was.Free-is.Free, is.Free-was.Free)
	return age > factsMaxAge || moved > is.Total/100
}
