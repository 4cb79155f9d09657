package taskapi

import (
	"slices"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
)

// ProtectionList is one page of clients with their protection, and counts over all clients.
type ProtectionList struct {
	rest.List[health.ClientProtection]

	// Number of all clients that the user may see; only the filter origin applies
	Clients int `json:"clients"`

	// Number of these clients by status
	ByStatus map[string]int `json:"by_status"`

	// Number of the protected clients whose last backup has failed
	ProtectedWithFailure int `json:"protected_with_failure,omitempty"`
}

// ListProtection binds the list that says how well each client is protected, worst first.
func ListProtection(a *rest.API, r rest.Route) {
	described := health.ProtectionListing(health.ProtectionInput{}, nil)
	described.Filters = append(described.Filters, rest.ByOrigin(clientMeta))
	for _, p := range described.Params() {
		r = r.With(rest.Param(p))
	}

	rest.Handle(func(c *rest.Call) (ProtectionList, error) {
		in, err := ProtectionInput(c.API, c.View)
		if err != nil {
			return ProtectionList{}, err
		}
		if c.IsSubjectToACLs() {
			in.Sees = c.Sees
		}

		origins, err := c.Origins()
		if err != nil {
			return ProtectionList{}, err
		}

		all, counts := health.JudgeByClient(in), health.CountProtection(nil)
		for row, p := range all {
			if len(origins) == 0 || slices.Contains(origins, model.ServerOf(row.ID)) {
				counts[p.Status]++
			} else {
				delete(all, row)
			}
		}

		judged := listing.Filter[fsm.Client]{Has: func(row *fsm.Client, _ string) bool { return all[row] != nil }}
		q, err := health.ProtectionListing(in, all).ParseQuery(c.View, c.Query, listing.FixedCondition(judged, ""))
		if err != nil {
			return ProtectionList{}, err
		}

		rows, total, next := q.Page()
		out := ProtectionList{
			List: rest.List[health.ClientProtection]{
				Items: make([]health.ClientProtection, 0, len(rows)),
				Total: total,
				Next:  next,
			},
			Clients:  len(all),
			ByStatus: make(map[string]int),
		}

		for status, n := range counts {
			out.ByStatus[string(status)] = n
		}

		for _, p := range all {
			if p.Status == health.Protected && p.LastFailure(in.Last) != nil {
				out.ProtectedWithFailure++
			}
		}

		for _, row := range rows {
			shown := all[row].Show(in)
			if shown.Failure != nil {
				shown.Failure.Error = c.Filter().Output(shown.Failure.Error)
			}

			out.Items = append(out.Items, shown)
		}

		return out, nil
	})(a, r)
}

// ProtectionInput returns what is needed to judge the protection of all clients.
func ProtectionInput(a *rest.API, v *fsm.View) (health.ProtectionInput, error) {
	last, err := a.Metrics.Results.Read()
	return health.ProtectionInput{
		View:    v,
		Cluster: a.Cluster,
		Now:     a.Now(),
		Last:    last,
	}, err
}

// Protection returns the protection of all clients, for the daily report.
func Protection(a *rest.API, v *fsm.View) (notify.Protection, error) {
	in, err := ProtectionInput(a, v)
	if err != nil {
		return notify.Protection{}, err
	}

	all := health.JudgeProtection(in)
	out := notify.Protection{Clients: len(all)}
	for i := range all {
		if all[i].Status == health.Protected {
			out.Protected++
		}
	}

	for _, s := range health.ProtectionStatuses() {
		for i := range all {
			if all[i].Status == s && !s.NeedsNoAction() {
				name := model.Qualified(all[i].Origin(v), all[i].Client.Name)
				out.Problems = append(out.Problems, name+": "+all[i].Reason)
			}
		}
	}

	return out, nil
}
