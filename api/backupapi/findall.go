package backupapi

import (
	"encoding/base64"
	"fmt"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/api/storedfiles"
	"bcm/fsm"
	"bcm/fsm/table"
)

// searchTimeout is how long a search in all clients looks for files before it answers with those
// found so far.
const searchTimeout = 3 * time.Second

// FoundAnywhere is a part of the results of a search in the backups of all clients.
type FoundAnywhere struct {
	// Files found in this part of the clients, newest backup first
	Items []backend.ClientFile `json:"items"`

	// Cursor to search the remaining clients; absent if all have been searched
	Next string `json:"next,omitempty"`

	// Number of clients with backups to search
	Clients int `json:"clients"`

	// Number of clients that this part and all earlier ones have covered
	Searched int `json:"searched"`

	// Number of clients of SEP sesam servers, whose backups bcm can't search; absent if there is none
	OnServers int `json:"on_servers,omitempty"`

	// Clients in this part that could not be searched completely
	Missed []backend.MissedClient `json:"missed"`
}

// findAnywhere searches the backups of all clients, those with the newest backups first.
func findAnywhere(c *rest.Call) (FoundAnywhere, error) {
	q, limit, err := parseFileQuery(c)
	if err != nil {
		return FoundAnywhere{}, err
	}

	q.Timeout, q.Limit = searchTimeout, limit
	from, to, err := timeRange(c)
	if err != nil {
		return FoundAnywhere{}, err
	}

	now, last, id, err := parseSearchCursor(c.Query.Get("next"), table.At(c.Now()))
	if err != nil {
		return FoundAnywhere{}, err
	}
	if to == 0 || to > now {
		to = now // new backups must not change the order of the clients between two parts
	}

	var remaining []storedfiles.Client
	var out FoundAnywhere
	for client := range c.View.Clients.All() {
		b := storedfiles.Client{Client: client, Backups: readableBackups(c, client, from, to, "")}
		if len(b.Backups) == 0 {
			continue
		}

		out.Clients++
		c.WarnIfNotNewest(b.Backups[0])
		if id == "" || b.Compare(last, id) > 0 {
			remaining = append(remaining, b)
		}
	}

	slices.SortFunc(remaining, func(a, b storedfiles.Client) int { return a.Compare(b.Backups[0].Date(), b.ID) })
	open := func(backups []*fsm.Backup) ([]backend.Stored, error) { return openBackups(c, backups) }
	search := storedfiles.Search{
		Files:       c.Files,
		View:        c.View,
		Open:        open,
		PartTimeout: searchTimeout,
	}

	done, err := search.Part(c.Context(), remaining, q)
	if err != nil {
		return FoundAnywhere{}, err
	}

	for _, f := range search.Found {
		c.WarnIfUnusable(f.Backup)
	}

	out.OnServers = countServerClients(c)
	out.Items = model.List(search.Found)
	out.Missed = model.List(search.Missed)
	out.Searched = out.Clients - len(remaining) + done
	if done < len(remaining) {
		b := remaining[done-1]
		out.Next = base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%d %d %s", now, b.Backups[0].Date(), b.ID))
	}

	return out, nil
}

// countServerClients counts a client that has moved once.
func countServerClients(c *rest.Call) (n int) {
	for m := range c.View.RemoteObjects.By("kind", string(fsm.ServerClient)) {
		if c.View.Owns(m.Server, m.Name) && c.Sees(m) {
			n++
		}
	}

	return n
}

// parseSearchCursor returns the contents of a cursor: the time of the first request, and the
// previous part's last client with the time of its newest backup.
func parseSearchCursor(text string, now table.Time) (first, last table.Time, client string, err error) {
	if text == "" {
		return now, 0, "", nil
	}

	data, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil {
		_, err = fmt.Sscanf(string(data), "%d %d %s", &first, &last, &client)
	}
	if err != nil {
		return 0, 0, "", rest.Invalid("next", "is not a cursor of this search; start again without next")
	}

	return first, last, client, nil
}
