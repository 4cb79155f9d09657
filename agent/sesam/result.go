package sesam

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	maxResults  = 500 // newest results kept per server
	pauseFactor = 20  // pause between reads, as a multiple of their duration
	maxPause    = 10 * time.Minute
)

// resultsPause returns how long to wait before reading results again, given when the last read
// started.
func resultsPause(begun time.Time) time.Duration {
	return min(pauseFactor*time.Since(begun), maxPause)
}

// errTooEarly means that it is too early to read the results again.
var errTooEarly = errors.New("it was read recently")

// readResults reads the newest results. The API has no known filter for them, and a server may list
// those of several years, so slow servers are asked less often.
func readResults(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
	begun := time.Now()
	if begun.Before(c.ReadResultsAfter) {
		return nil, errTooEarly
	}

	var all []fsm.Observed
	var cutoff table.Time // older results can't be among the newest
	err := c.ForEach(ctx, rest.PathV2+"backups", nil, func(o rest.Object) {
		r := observedResult(o)
		if r.Name == "" || r.At < cutoff {
			return
		}

		if all = append(all, withDocument(o, r)); len(all) == 2*maxResults {
			all = newestResults(all)
			cutoff = all[len(all)-1].At
		}
	})
	if err != nil {
		return nil, err
	}
	if pause := resultsPause(begun); pause > readInterval {
		c.ReadResultsAfter = time.Now().Add(pause)
	}

	return newestResults(all), nil
}

// observedResult converts a result of a server.
func observedResult(o rest.Object) fsm.Observed {
	r := fsm.Observed{
		Name:   o.Text("savesetId"),
		Remote: o.Text("savesetId"),
		Parent: o.Name("task"),
		At:     table.Time(o.Number("startTime")) * 1_000_000, // milliseconds
		State:  string(statusOf(o)),
		Facts:  fsm.Facts{Enabled: true, Comment: o.Text("msg")},
	}
	if statusOf(o) == unknownState {
		r.Facts.Comment = unknownStateMessage(o)
	}

	return r
}

// unknownStateMessage explains why a result that hasn't failed is no success either.
func unknownStateMessage(result rest.Object) string {
	text := fmt.Sprintf("the server reports the state %q, which does not count as success", reportedState(result))
	if message := result.Text("msg"); message != "" {
		text += ": " + message
	}
	return text
}

func newestResults(all []fsm.Observed) []fsm.Observed {
	slices.SortFunc(all, func(a, b fsm.Observed) int {
		return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(b.Name, a.Name))
	})
	return all[:min(len(all), maxResults)]
}
