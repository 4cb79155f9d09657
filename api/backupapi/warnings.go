package backupapi

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// PathWarning is a warning of a run about a path, for example one that was skipped.
type PathWarning struct {
	// Path relative to the source or target; empty if the warning is not about a path
	Path string `json:"path"`

	Reason string `json:"reason"`
}

// RunWarnings is one page of a run's warnings.
type RunWarnings struct {
	rest.List[PathWarning]

	// Number of further warnings that were not stored
	More int64 `json:"more"`

	// Name of the node whose log has all warnings
	Node string `json:"node"`
}

func backupWarnings(c *rest.Call) (RunWarnings, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return RunWarnings{}, err
	}
	return warningsPage(c, b.ID, &b.Run, b.Stats)
}

func jobWarnings(c *rest.Call) (RunWarnings, error) {
	j, err := jobWithVisibleLog(c)
	if err != nil {
		return RunWarnings{}, err
	}
	return warningsPage(c, j.ID, model.ForeignRunOf(j), j.Stats)
}

// warningsPage returns the requested page of a run's warnings.
func warningsPage(c *rest.Call, id string, r *fsm.Run, stats fsm.Stats) (RunWarnings, error) {
	limit, err := listing.ParseLimit(c.Query)
	if err != nil {
		return RunWarnings{}, err
	}

	all, more, err := allWarnings(c.View, id, stats)
	if err != nil {
		return RunWarnings{}, err
	}

	begin := 0
	if next := c.Query.Get("next"); next != "" {
		text, err := base64.RawURLEncoding.DecodeString(next)
		attempt, number, _ := strings.Cut(string(text), "/")
		begin, _ = strconv.Atoi(number)
		if err != nil || attempt != fmt.Sprint(r.Attempt) || begin <= 0 || begin > len(all) {
			return RunWarnings{}, rest.Invalid("next", "is not a cursor of this list; start again without next")
		}
	}

	end := min(begin+limit, len(all))
	out := RunWarnings{List: rest.List[PathWarning]{Items: []PathWarning{}, Total: len(all)}, More: more}
	for _, w := range all[begin:end] {
		out.Items = append(out.Items, PathWarning{w.Path, c.Filter().Output(w.Reason)})
	}

	if end < len(all) {
		out.Next = base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%d/%d", r.Attempt, end))
	}
	if r.Node != "" {
		out.Node = model.NodeName(c.View, r.Node)
	}

	return out, nil
}

// allWarnings returns the stored warnings of a run and the number of those that were not
// stored. Older runs have no list, only their first warnings.
func allWarnings(v *fsm.View, id string, stats fsm.Stats) (all []fsm.ListedWarning, more int64, err error) {
	list, listed := v.WarningLists.Get(id)
	listed = listed && list.Count > 0
	if w, ok := v.Warnings.Get(id); ok {
		for _, text := range w.Texts {
			path, reason, hasPath := strings.Cut(text, ": ")
			if !hasPath { // a warning of the managers, not about a path
				all = append(all, fsm.ListedWarning{Reason: text})
			} else if !listed {
				all = append(all, fsm.ListedWarning{Path: path, Reason: reason})
			}
		}
	}

	if !listed {
		return all, max(0, stats.Warnings-int64(len(all))), nil
	}

	named, err := list.Warnings()
	return append(all, named...), list.Omitted, err
}
