package sesam

import (
	"cmp"
	"context"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// readLocations names each location by its path.
func readLocations(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	rows := make(map[string]rest.Object)
	all, err := observeList(ctx, c, "locations", nil, func(o rest.Object) fsm.Observed {
		rows[o.Text("id")] = o
		return observedByName(fsm.ServerLocation, o)
	})

	for i := range all {
		all[i].Name, all[i].Zone = pathOf(rows, all[i].Remote), s.zone
		all[i].Parent = parentPath(all[i].Name)
		if all[i].Name == "" || all[i].Remote == "" {
			return nil, cmp.Or(err, errNotUnderstood)
		}
	}

	return all, err
}

// pathOf returns the path of a location, or "" if one on its way is not among the rows.
func pathOf(rows map[string]rest.Object, id string) (path string) {
	for range len(rows) {
		o := rows[id]
		if o == nil {
			break
		}

		path = strings.TrimSuffix(o.Text("name")+"/"+path, "/")
		id = parentID(o)
		if id == "" || id == o.Text("id") {
			return path
		}
	}

	return ""
}

func parentID(location rest.Object) string {
	return cmp.Or(location.Text("parentId"), location.ID("parent"))
}

func parentPath(path string) string { return path[:max(0, strings.LastIndex(path, "/"))] }
