package sesam

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// run has the parts of a result that decide how well its task protects.
type run struct {
	saveset          string
	at               table.Time // its end, or else its start
	client, clientID string     // as far as the result names them
	status           fsm.Status
	message          string      // of a failure
	full             fsm.FullRun // of a successful full backup with a known size

	level     fsm.Level // "" if it is unknown
	pool      string
	expiresAt table.Time // 0 if the result doesn't say
	copyOf    string     // the saveset that it copies to another pool

	isScheduled bool // the result names a schedule
}

func (r *run) isDeleted() bool { return r.status == fsm.Deleted }

// isOf is false for a run from before its task got its client. A renamed client keeps its id, and a namesake has
// another one. id is "" if the client is not listed.
func (r *run) isOf(client, id string) bool {
	if r.clientID != "" && id != "" {
		return r.clientID == id
	}
	return r.client+r.clientID == "" || strings.EqualFold(r.client, client)
}

func (r *run) failure() fsm.RunFailure {
	return fsm.RunFailure{Status: r.status, At: r.at, Message: r.message}
}

func isGood(s fsm.Status) bool    { return s == fsm.Succeeded || s == fsm.Warning }
func isFailure(s fsm.Status) bool { return s == fsm.Failed || s == unknownState }

// summariser folds the runs of a server into a summary for each task and the days of each client.
type summariser struct {
	order *fsm.ServerAccess
	now   table.Time
	days  map[clientMonth][]fsm.DayFigures
}

type clientMonth struct{ client, month string }

// summarise returns the summaries by task, also for tasks without runs, and the months of their clients.
func summarise(
	order *fsm.ServerAccess,
	tasks []fsm.Observed,
	clients namesByID,
	pools poolRetentions,
	zone *time.Location,
	runs map[string][]run,
) (summaries map[string]*fsm.RunSummary, months []fsm.ClientMonth) {
	s := summariser{order, table.At(time.Now()), make(map[clientMonth][]fsm.DayFigures)}
	summaries = make(map[string]*fsm.RunSummary, len(tasks))

	clientIDs := make(map[string]string, len(clients))
	for id, name := range clients {
		clientIDs[name] = id
	}

	for i := range tasks {
		task, sum := &tasks[i], &fsm.RunSummary{}
		isOfOther := func(r run) bool { return !r.isOf(task.Parent, clientIDs[task.Parent]) }
		own := withStandIns(slices.DeleteFunc(runs[task.Name], isOfOther), pools, zone)
		slices.SortStableFunc(own, func(a, b run) int { return cmp.Compare(a.at, b.at) })

		chain := newChainBuilder(pools, s.now)
		for _, r := range own {
			if r.copyOf != "" {
				chain.addCopy(r)
			} else {
				s.add(task, sum, r)
				chain.add(r)
			}
		}

		sum.Chain = new(chain.Chain)
		sum.Interval = usualInterval(own)

		summaries[task.Name] = sum
	}

	for key, days := range s.days {
		months = append(months, fsm.NewClientMonth(key.client, key.month, days))
	}

	return summaries, months
}

// add adds the next run of a task.
func (s *summariser) add(task *fsm.Observed, sum *fsm.RunSummary, r run) {
	if r.at > s.now.Add(maxClockOffset) {
		if isGood(r.status) {
			sum.FutureAt = r.at
		}
		return
	}

	var day fsm.DayFigures
	sum.FirstAt = cmp.Or(sum.FirstAt, r.at)

	switch {
	case r.status == fsm.Deleted:
		return
	case r.status == fsm.Running || r.status == fsm.Queued:
		sum.UnfinishedSince = cmp.Or(sum.UnfinishedSince, r.at)
		return
	case r.status == fsm.Cancelled:
		day.Cancelled = 1
	case isFailure(r.status):
		sum.Failure, day.Failed = r.failure(), 1
	default:
		day = addSuccess(sum, r, s.order.Accepted[task.Name])
	}

	sum.LastAt, sum.Last = r.at, r.status
	s.count(task.Parent, sum, r.at, day)
}

func addSuccess(sum *fsm.RunSummary, r run, accepted table.Time) fsm.DayFigures {
	sum.GoodAt = r.at
	sum.Failure = fsm.RunFailure{}
	sum.UnfinishedSince = 0
	if r.full.At != 0 {
		r.full = r.full.After(sum.Full, accepted)
		sum.Full = r.full
	}

	switch {
	case r.full.IsSuspicious(accepted):
		return fsm.DayFigures{Suspicious: 1}
	case r.status == fsm.Warning || r.full.ShrunkAt != 0:
		return fsm.DayFigures{Warning: 1}
	}

	return fsm.DayFigures{Succeeded: 1}
}

// count adds the figures of an ended run to its client's day and its task's month.
func (s *summariser) count(client string, sum *fsm.RunSummary, at table.Time, figures fsm.DayFigures) {
	if at.Add(fsm.KeepHistory) < s.now {
		return
	}

	local := s.order.Zone.Local(min(at, s.now))
	key := clientMonth{client, local.Format(fsm.MonthLayout)}
	s.days[key] = append(s.days[key], make([]fsm.DayFigures, max(0, local.Day()-len(s.days[key])))...)
	s.days[key][local.Day()-1].Add(figures)

	n := len(sum.Months)
	if n == 0 || sum.Months[n-1].Month != key.month {
		sum.Months = append(sum.Months[max(0, n-1):], fsm.MonthRuns{Month: key.month})
	}

	month := &sum.Months[len(sum.Months)-1]
	month.Runs++
	if figures.Good()+figures.Suspicious > 0 {
		month.Good++
	}
	if figures.Warning+figures.Suspicious > 0 {
		month.Warning++
	}
}

// followState updates a summary from the new state of its task, which arrives long before the results of a large
// server. The time of the newest success still waits for these.
func followState(sum *fsm.RunSummary, state fsm.Status) {
	now := table.At(time.Now())
	switch {
	case isFailure(state) && sum.Failure.Status != state:
		sum.Failure = fsm.RunFailure{Status: state, At: now}
		sum.LastAt = now
		sum.Last = state
	case isGood(state) && sum.Failure.Status != "":
		sum.Failure = fsm.RunFailure{}
		sum.LastAt = now
		sum.Last = state
	}
}
