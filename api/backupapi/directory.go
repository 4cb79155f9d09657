package backupapi

import (
	"context"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"bcm/api/backend"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
)

// entriesInMemory is how many entries of a directory a request without a limit reads at once.
const entriesInMemory = 20_000

// directoryParams returns the parameters that select a page of a directory.
func directoryParams() []rest.Param {
	return []rest.Param{
		{
			Name: "limit",
			Kind: "integer",
			Summary: "Entries per page, at most 1000; default: all. " +
				"With a limit, total is an estimate if the directory has more than 200,000 subdirectories.",
		},
		{
			Name:    "next",
			Kind:    "string",
			Summary: "Cursor: the value of next from the previous page",
		},
		{
			Name:    "start",
			Kind:    "string",
			Summary: "Skip the names that sort before this text, byte by byte",
		},
		{
			Name:    "inodes",
			Kind:    "boolean",
			Summary: "Add the field inode, and the directory itself as the first entry, named with a dot; total is 0",
		},
	}
}

// listFiles lists a directory of a backup.
func listFiles(c *rest.Call) (rest.LongList[backend.File], error) {
	return listDirectory(c, func() (backend.Stored, error) { return storedBackup(c) })
}

// listDirectory lists the directory in the query parameter path.
func listDirectory(c *rest.Call, stored func() (backend.Stored, error)) (list rest.LongList[backend.File], err error) {
	d := directoryReader{call: c, limit: entriesInMemory}
	if d.path, err = queryPath(c); err != nil {
		return list, err
	}

	first := directoryCursor{from: c.Query.Get("start"), total: -1}
	if next := c.Query.Get("next"); next != "" {
		if first, err = parseDirectoryCursor(next); err != nil {
			return list, err
		}
	}

	if d.inodes, err = c.BoolParam("inodes"); err != nil {
		return list, err
	}
	if d.inodes {
		first.total = 0
	}

	paged := c.Query.Get("limit") != ""
	if paged {
		if d.limit, err = listing.ParseLimit(c.Query); err != nil {
			return list, err
		}
	}

	if d.stored, err = stored(); err != nil {
		return list, err
	}

	if paged {
		list.List, err = d.page(first)
		return list, err
	}

	list.List, err = d.page(directoryCursor{from: first.from})
	list.Total, list.NextPage = len(list.Items), d.pageAt
	return list, err
}

// directoryReader reads the pages of a directory.
type directoryReader struct {
	call   *rest.Call
	stored backend.Stored
	path   string
	limit  int
	inodes bool
}

func (d directoryReader) pageAt(next string) (rest.List[backend.File], error) {
	at, err := parseDirectoryCursor(next)
	if err != nil {
		return rest.List[backend.File]{}, err
	}
	return d.page(at)
}

func (d directoryReader) page(at directoryCursor) (rest.List[backend.File], error) {
	ctx, cancel := context.WithTimeout(d.call.Context(), browseTimeout)
	defer cancel()

	wanted := backend.FilePage{
		From:   at.from,
		Limit:  d.limit,
		Count:  at.total < 0,
		Inodes: d.inodes,
	}

	found, err := d.call.Files.List(ctx, d.stored, d.path, wanted)
	if d.inodes { // a mount must tell damage from an outage
		err = explainDamage(d.call, d.stored, err)
	} else {
		err = nameLastBackup(d.call, d.stored, d.path, err)
	}
	if err != nil {
		return rest.List[backend.File]{}, err
	}

	list := rest.List[backend.File]{Items: model.List(found.Files), Total: at.total}
	if wanted.Count {
		list.Total = found.Total
	}
	if found.Next != "" {
		list.Next = directoryCursor{from: found.Next, total: list.Total}.String()
	}

	return list, nil
}

// directoryCursor is the beginning of a page. It carries the number of entries, so that only the
// first page has to count them.
type directoryCursor struct {
	from  string
	total int // negative if it is unknown
}

// String returns the cursor as clients get it.
func (c directoryCursor) String() string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "%d/%s", c.total, c.from))
}

func parseDirectoryCursor(next string) (directoryCursor, error) {
	text, errText := base64.RawURLEncoding.DecodeString(next)
	number, from, _ := strings.Cut(string(text), "/")
	total, errTotal := strconv.Atoi(number)
	if errText != nil || errTotal != nil || from == "" {
		return directoryCursor{}, rest.Invalid("next", "this is not a cursor; use next from the previous page")
	}

	return directoryCursor{from: from, total: total}, nil
}
