package bucket

import (
	"encoding/json"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// averageEvery is how often an account's average of stored bytes is recomputed while its size doesn't change.
// Each new average costs an entry in the cluster's log.
const averageEvery = time.Hour

// CostMeter counts the requests, traffic and stored bytes of a bucket, by account and month. The zero value is
// ready for use, and all methods are safe for concurrent use. It is saved as JSON.
type CostMeter struct {
	mu    sync.Mutex
	state meterState
}

// meterState is the saved form of a [CostMeter].
type meterState struct {
	Month     time.Time                `json:"month"` // start of the current month
	CountedTo time.Time                `json:"counted_to"`
	Accounts  map[string]*meterAccount `json:"accounts"`
}

// meterAccount is the use of one repository, or the use that belongs to no repository.
type meterAccount struct {
	Current  monthlyUse `json:"current"`
	Previous monthlyUse `json:"previous"`

	Stored      int64     `json:"stored"`       // bytes at the last sample
	ByteSeconds float64   `json:"byte_seconds"` // in the current month, until meterState.CountedTo
	AveragedAt  time.Time `json:"averaged_at"`
}

// monthlyUse is the saved form of [fsm.BucketMonth].
type monthlyUse struct {
	Writes        int64 `json:"writes"`
	Lists         int64 `json:"lists"`
	Reads         int64 `json:"reads"`
	Deletes       int64 `json:"deletes"`
	Uploaded      int64 `json:"uploaded"`
	Downloaded    int64 `json:"downloaded"`
	AverageStored int64 `json:"stored"`
}

func (m monthlyUse) report(start time.Time) fsm.BucketMonth {
	if m == (monthlyUse{}) {
		return fsm.BucketMonth{}
	}

	return fsm.BucketMonth{
		Start: table.At(start),
		BucketUse: fsm.BucketUse{
			Writes:     m.Writes,
			Lists:      m.Lists,
			Reads:      m.Reads,
			Deletes:    m.Deletes,
			Uploaded:   m.Uploaded,
			Downloaded: m.Downloaded,
		},
		AverageStored: m.AverageStored,
	}
}

// Count adds requests and traffic to an account.
func (m *CostMeter) Count(now time.Time, name string, use fsm.BucketUse) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.state.turnMonths(now)

	current := &m.state.account(name).Current
	current.Writes += use.Writes
	current.Lists += use.Lists
	current.Reads += use.Reads
	current.Deletes += use.Deletes
	current.Uploaded += use.Uploaded
	current.Downloaded += use.Downloaded
}

// Sample records how many bytes each account stores from now on. The first sample is also applied to the
// earlier part of its month, because a node that replaces another finds the data already there.
func (m *CostMeter) Sample(now time.Time, stored map[string]int64) {
	m.mu.Lock()
	defer m.mu.Unlock()

	s := &m.state
	s.turnMonths(now)

	first := s.CountedTo.IsZero()
	for name, bytes := range stored {
		if bytes > 0 && first {
			s.account(name).Stored = bytes
		} else if bytes > 0 {
			s.account(name)
		}
	}

	s.countStored(now)
	for name, a := range s.Accounts {
		if a.Stored != stored[name] || now.Sub(a.AveragedAt) >= averageEvery {
			a.Stored = stored[name]
			a.average(s.Month, now)
		}
	}
}

// Months returns the use of an account.
func (m *CostMeter) Months(name string) fsm.BucketMonths {
	m.mu.Lock()
	defer m.mu.Unlock()

	a := m.state.Accounts[name]
	if a == nil {
		return fsm.BucketMonths{}
	}

	return fsm.BucketMonths{
		Current:  a.Current.report(m.state.Month),
		Previous: a.Previous.report(m.state.Month.AddDate(0, -1, 0)),
	}
}

// MarshalJSON implements [json.Marshaler].
func (m *CostMeter) MarshalJSON() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	return json.Marshal(m.state)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (m *CostMeter) UnmarshalJSON(data []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	return json.Unmarshal(data, &m.state)
}

func (s *meterState) account(name string) *meterAccount {
	if s.Accounts == nil {
		s.Accounts = map[string]*meterAccount{}
	}
	if s.Accounts[name] == nil {
		s.Accounts[name] = new(meterAccount)
	}

	return s.Accounts[name]
}

// turnMonths closes the months that have ended.
func (s *meterState) turnMonths(now time.Time) {
	if s.Month.IsZero() {
		year, number, _ := now.UTC().Date()
		s.Month = time.Date(year, number, 1, 0, 0, 0, 0, time.UTC)
	}

	for end := s.Month.AddDate(0, 1, 0); !now.Before(end); end = s.Month.AddDate(0, 1, 0) {
		s.countStored(end)
		for name, a := range s.Accounts {
			a.average(s.Month, end)
			*a = meterAccount{Current: monthlyUse{AverageStored: a.Stored}, Previous: a.Current, Stored: a.Stored}
			if a.Stored == 0 && a.Previous == (monthlyUse{}) {
				delete(s.Accounts, name)
			}
		}

		s.Month = end
	}
}

// countStored adds the time from the last sample to until, which is in the current month, to each account's
// ByteSeconds.
func (s *meterState) countStored(until time.Time) {
	if s.CountedTo.IsZero() {
		s.CountedTo = s.Month
	}
	if !until.After(s.CountedTo) {
		return
	}

	for _, a := range s.Accounts {
		a.ByteSeconds += float64(a.Stored) * until.Sub(s.CountedTo).Seconds()
	}

	s.CountedTo = until
}

func (a *meterAccount) average(start, now time.Time) {
	if now.After(start) {
		a.Current.AverageStored = int64(a.ByteSeconds/now.Sub(start).Seconds() + 0.5)
		a.AveragedAt = now
	}
}
