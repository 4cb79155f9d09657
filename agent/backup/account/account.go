package account

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrUnknown is returned for a name that this host doesn't know.
var ErrUnknown = errors.New("unknown name")

const (
	timeout   = 30 * time.Second // for a directory server that doesn't answer
	batchSize = 200              // IDs in one call of getent
)

// Database is the list of users or that of groups.
type Database string

// The databases, as getent calls them.
const (
	Users  Database = "passwd"
	Groups Database = "group"
)

// Fields of a line of a database. Groups share the first two.
const (
	nameField  = 0
	idField    = 2
	groupField = 3
	homeField  = 5
)

// User returns the user with a name.
func User(name string) (*user.User, error) {
	if u, err := user.Lookup(name); err == nil {
		return u, nil
	}

	fields, err := Users.lookUpFields(name, homeField)
	if err != nil {
		return nil, err
	}

	return &user.User{
		Username: fields[nameField],
		Uid:      fields[idField],
		Gid:      fields[groupField],
		HomeDir:  fields[homeField],
	}, nil
}

// GroupIDs returns the IDs of all groups of a user.
func GroupIDs(u *user.User) ([]string, error) {
	ids, err := u.GroupIds()
	if err != nil {
		return nil, err
	}

	line, err := getent("initgroups", u.Username)
	if err != nil {
		return nil, err
	}

	ids = append(ids, strings.Fields(strings.TrimPrefix(line, u.Username))...)
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// ID returns the ID of a user or a group.
func (d Database) ID(name string) (uint32, error) {
	if d == Users {
		u, err := User(name)
		if err != nil {
			return 0, err
		}
		return parseID(u.Uid)
	}

	if g, err := user.LookupGroup(name); err == nil {
		return parseID(g.Gid)
	}

	fields, err := d.lookUpFields(name, idField)
	if err != nil {
		return 0, err
	}

	return parseID(fields[idField])
}

// Names returns the names of users or groups by ID. IDs without a name are left out.
func (d Database) Names(ids []uint32) map[uint32]string {
	names := map[uint32]string{}
	var remote []string
	for _, id := range ids {
		key := strconv.FormatUint(uint64(id), 10)
		if name := d.localName(key); name != "" {
			names[id] = name
		} else {
			remote = append(remote, key)
		}
	}

	for batch := range slices.Chunk(remote, batchSize) {
		out, err := getent(string(d), batch...)
		if err != nil {
			break // each further batch would wait as long
		}

		for line := range strings.Lines(out) {
			fields := strings.Split(line, ":")
			if len(fields) <= idField {
				continue
			}
			if id, err := parseID(fields[idField]); err == nil {
				names[id] = fields[nameField]
			}
		}
	}

	return names
}

// localName returns the name of an ID in the files in /etc, or "" if it has none there.
func (d Database) localName(id string) string {
	if d == Users {
		if u, err := user.LookupId(id); err == nil {
			return u.Username
		}
	} else if g, err := user.LookupGroupId(id); err == nil {
		return g.Name
	}

	return ""
}

// lookUpFields returns the fields of the line with a name. last is the highest index needed.
func (d Database) lookUpFields(name string, last int) ([]string, error) {
	out, err := getent(string(d), name)
	if err != nil {
		return nil, err
	}

	fields := strings.Split(strings.TrimSpace(out), ":")
	numeric := strings.Trim(name, "0123456789+- \t") == "" // getent treats it as an ID
	if len(fields) <= last {
		return nil, ErrUnknown
	}
	if numeric && fields[nameField] != name {
		return nil, ErrUnknown
	}

	return fields, nil
}

// getent returns the lines of those keys that exist in a database.
func getent(database string, keys ...string) (string, error) {
	if slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(key, "-") }) {
		return "", nil // getent would take it for an option
	}

	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "getent", append([]string{database}, keys...)...)
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()

	var unknownKey *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("getent %s gave no answer in %v; check the directory server", database, timeout)
	case err == nil, errors.Is(err, exec.ErrNotFound), errors.As(err, &unknownKey):
		return string(out), nil
	}

	return "", fmt.Errorf("getent %s: %w", database, err)
}

func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err
}
