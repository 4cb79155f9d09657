package sesam

import (
	"strconv"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// observedDatastore converts a datastore. Public programs disagree about the members with its space, so both forms
// are tried. The units of plain numbers are a guess, but the share that is used doesn't depend on them.
func observedDatastore(o rest.Object) fsm.Observed {
	store := fsm.Observed{
		Name:     o.Text("name"),
		Remote:   o.Text("name"),
		State:    o.Text("status"),
		ListKeys: idKeys(fsm.ServerDatastore, o),
		Facts:    fsm.Facts{Enabled: true, Comment: o.Text("usercomment")},
	}

	for _, form := range []struct {
		used, total string
		unit        float64
	}{{"used", "total", 1}, {"filled", "capacity", 1 << 30}} {
		used, total := bytesOf(o.Text(form.used), form.unit), bytesOf(o.Text(form.total), form.unit)
		isFuller := float64(used)*float64(store.Total) >= float64(store.Used)*float64(total)
		if used >= 0 && total > 0 && isFuller {
			store.Used, store.Total = min(used, total), total
		}
	}

	return store
}

// bytesOf converts a number of units, or a text such as "100GB". It returns -1 for anything else.
func bytesOf(text string, unit float64) int64 {
	n, err := strconv.ParseFloat(text, 64)
	if err == nil && n >= 0 && n*unit < 1<<62 {
		return int64(n * unit)
	}

	bytes, err := bytesize.Parse(text)
	if err != nil || text == "" {
		return -1
	}

	return bytes
}
