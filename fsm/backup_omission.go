package fsm

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// MaxOmissions is how many omissions of one kind a backup records. More are summed up by their folders.
const MaxOmissions = 32

// OmissionKind says why a backup lacks something. It is empty if the path could not be read.
type OmissionKind string

// The kinds of omissions. Their values are part of the API.
const (
	TornSQLite     OmissionKind = "torn_sqlite"
	TornPostgreSQL OmissionKind = "torn_postgresql"
	TornMariaDB    OmissionKind = "torn_mariadb"
	TornFile       OmissionKind = "torn_file" // a disk image, or the file of another database
	OutsideSource  OmissionKind = "outside"   // it belongs to the data, but no task of the client reads it

	// SilentChange marks a file whose content has changed although its times and inode have not, as on a bad disk.
	SilentChange OmissionKind = "silent_change"
)

// IsTorn reports whether the backup has the files, but not in the state of one moment.
func (k OmissionKind) IsTorn() bool { return k.IsLasting() && k != OutsideSource }

// IsLasting reports whether an acceptance also covers later omissions of the kind at that path.
func (k OmissionKind) IsLasting() bool { return k != "" && k != SilentChange }

// Omission is something that a backup should have, but lacks.
type Omission struct {
	Path     string `cbor:"path"`
	Entries  int64  `cbor:"entries,omitempty"`  // how many at or below the path are concerned; 0 means all of it
	Accepted bool   `cbor:"accepted,omitempty"` // a person knows of it

	Kind OmissionKind `cbor:"kind,omitempty" since:"15"`
}

// String returns the path, and how much of it is missing.
func (o Omission) String() string {
	what := o.Path
	if o.Entries != 0 {
		what = Plural(o.Entries, "item") + " of " + o.Path
	}
	if o.Kind == SilentChange {
		return "the earlier content of " + what
	}
	if o.Kind.IsTorn() {
		return "a consistent copy of " + what
	}

	return what
}

// contains reports whether another omission lies at or below the path.
func (o Omission) contains(other Omission) bool {
	return o.Path == "/" || o.Path == other.Path || isBelow(other.Path, o.Path)
}

// Omissions is all that a backup lacks.
type Omissions []Omission

// Cover reports whether a backup with these omissions lacks all of another omission.
func (all Omissions) Cover(other Omission) bool {
	return slices.ContainsFunc(all, func(o Omission) bool {
		if o.Kind.IsTorn() && !other.Kind.IsTorn() {
			return false
		}
		if o.Kind == SilentChange && other.Kind != SilentChange {
			return false
		}
		if o.Entries == 0 {
			return o.contains(other)
		}

		return o.Path == other.Path && other.Entries != 0 && o.Entries >= other.Entries
	})
}

// Split separates the omissions that a person has accepted from the others.
func (all Omissions) Split() (accepted, open Omissions) {
	for _, o := range all {
		if o.Accepted {
			accepted = append(accepted, o)
		} else {
			open = append(open, o)
		}
	}

	return accepted, open
}

// Accept returns a copy in which the omissions that known covers are accepted.
func (all Omissions) Accept(known Omissions) Omissions {
	all = slices.Clone(all)
	for i, o := range all {
		all[i].Accepted = o.Accepted || known.Cover(o)
	}

	return all
}

// AcceptLasting returns a copy in which the omissions that [Task.AcceptedOmissions] names are accepted. It ignores
// their numbers, because other databases of a folder are busy in each backup.
func (all Omissions) AcceptLasting(lasting Omissions) Omissions {
	all = slices.Clone(all)
	for i, o := range all {
		names := func(known Omission) bool { return known.Kind.IsTorn() == o.Kind.IsTorn() && known.contains(o) }
		all[i].Accepted = o.Accepted || o.Kind.IsLasting() && slices.ContainsFunc(lasting, names)
	}

	return all
}

// intersect returns what two backups may both lack.
func (all Omissions) intersect(others Omissions) (both Omissions) {
	for _, a := range all {
		for _, b := range others {
			switch {
			case a.contains(b) && !(Omissions{b}).Cover(a):
				both = append(both, b)
			case b.contains(a):
				both = append(both, a)
			}
		}
	}

	return slices.Compact(both.sorted())
}

func (all Omissions) sorted() Omissions {
	return slices.SortedFunc(slices.Values(all), func(a, b Omission) int {
		return cmp.Or(strings.Compare(a.Path, b.Path), cmp.Compare(a.Entries, b.Entries), cmp.Compare(a.Kind, b.Kind))
	})
}

// Summarise returns at most [MaxOmissions] omissions of each kind that are fit for storing, none of them accepted.
func (all Omissions) Summarise() Omissions {
	byKind := map[OmissionKind]map[string]int64{
		"": {}, TornSQLite: {}, TornPostgreSQL: {}, TornMariaDB: {}, TornFile: {}, OutsideSource: {}, SilentChange: {},
	}
	for _, o := range all {
		if byKind[o.Kind] == nil { // from a newer agent
			o.Kind = ""
		}
		byKind[o.Kind][Truncate(strings.ToValidUTF8(o.Path, "\uFFFD"), MaxWarningBytes)] = o.Entries
	}

	var summary Omissions
	for kind, entries := range byKind {
		for len(entries) > MaxOmissions {
			sumUpFolders(entries)
		}

		for at, n := range entries {
			summary = append(summary, Omission{Path: at, Entries: n, Kind: kind})
		}
	}

	return summary.sorted()
}

// sumUpFolders replaces paths by their folders. It takes the folder with the most paths if that helps
// much, so that a single path elsewhere keeps its name. Otherwise, it takes all of the deepest paths.
func sumUpFolders(entries map[string]int64) {
	folderOf := func(at string) string { return path.Dir("/" + at) }
	depthOf := func(at string) int { return strings.Count(strings.TrimSuffix(at, "/"), "/") }

	paths := slices.Sorted(maps.Keys(entries))
	inFolder := make(map[string]int)
	fullest, deepest := "", 0
	for _, at := range paths {
		folder := folderOf(at)
		if inFolder[folder]++; inFolder[folder] > inFolder[fullest] {
			fullest = folder
		}
		deepest = max(deepest, depthOf(at))
	}

	crowded := inFolder[fullest] > len(paths)/8
	for _, at := range paths {
		if crowded && folderOf(at) == fullest || !crowded && depthOf(at) == deepest {
			n := max(entries[at], 1)
			delete(entries, at)
			entries[folderOf(at)] += n
		}
	}
}

// String names the first omissions.
func (all Omissions) String() string {
	var names []string
	for _, o := range all[:min(len(all), MaxMissingPaths)] {
		names = append(names, o.String())
	}

	if more := len(all) - len(names); more > 0 {
		return strings.Join(names, ", ") + " and " + Plural(more, "more path")
	}

	return strings.Join(names, ", ")
}

// OmissionsOf returns what a backup lacks. Older versions have not recorded that, but the first paths
// are in their lists of warnings.
func (t *Tables) OmissionsOf(b *Backup) Omissions {
	if len(b.Omissions) > 0 || b.Result() != Warning {
		return b.Omissions
	}

	var all Omissions
	missing := int64(b.Missing)
	if list, ok := t.WarningLists.Get(b.ID); ok {
		missing = max(missing, list.Missing)
		for _, at := range list.Paths {
			all = append(all, Omission{Path: at})
		}
	}

	if unnamed := missing - int64(len(all)); unnamed > 0 {
		all = append(all, Omission{Path: "/", Entries: unnamed})
	}

	return all
}

// BackfillOmissions records what the backups of older versions lack, before their lists of warnings expire.
func (tx *Tx) BackfillOmissions() {
	for _, old := range slices.Collect(tx.Backups.By("status", string(Warning))) {
		b := *old
		if b.Omissions = tx.OmissionsOf(old); len(b.Omissions) > 0 {
			Put(tx, tx.Backups, &b)
		}
	}
}
