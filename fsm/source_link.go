package fsm

import (
	"path"
	"slices"
	"strings"
)

// A backup manager reads many clients as root, and follows the links in a task's paths. A user who can replace such
// a link could point it to the files of somebody else. So each backup records where its paths have led; see
// client_folders.go.

// ResolvedPath says where a path of a source leads.
type ResolvedPath struct {
	Path   string `cbor:"path"   json:"path"`   // clean
	Target string `cbor:"target" json:"target"` // without links; equal to Path if that has none
	// Owner is the user id of a link's target. Only the rules of format 16 use it.
	Owner uint32 `cbor:"owner,omitempty" json:"owner,omitempty"`
}

// ResolvedPaths are the paths of a source that lead through links.
type ResolvedPaths []ResolvedPath

// Of returns the entries for one path.
func (all ResolvedPaths) Of(p string) ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(all), func(r ResolvedPath) bool { return r.Path != p })
}

// Without returns the entries that are not among some others.
func (all ResolvedPaths) Without(others ResolvedPaths) ResolvedPaths {
	return slices.DeleteFunc(slices.Clone(all), func(r ResolvedPath) bool { return slices.Contains(others, r) })
}

// Meanings returns a clean path, and where the known links lead it.
func (all ResolvedPaths) Meanings(p string) []string {
	found := []string{p}
	for _, r := range all {
		switch {
		case r.Path == r.Target:
		case isWithin(p, r.Path):
			found = append(found, path.Join(r.Target, strings.TrimPrefix(p, r.Path)))
		case p == path.Dir(r.Path) && path.Base(r.Path) == path.Base(r.Target): // the folder of a single file
			found = append(found, path.Dir(r.Target))
		}
	}

	return found
}

// BackupLinks are the links that a backup has followed.
type BackupLinks struct {
	Trusted ResolvedPaths `cbor:"trusted,omitempty"`
	Escaped ResolvedPaths `cbor:"escaped,omitempty"`
	// IsShared is only used by the rules of format 16.
	IsShared bool `cbor:"shared,omitempty"`
}

// Links returns all links that a backup has followed.
func (b *Backup) Links() ResolvedPaths {
	return slices.Concat(b.Escapes(), ValueOf(b.Followed).Trusted)
}

// Escapes returns the links that have led out of the client's folders. They hide the backup from limited users until
// a person adds their targets to those folders.
func (b *Backup) Escapes() ResolvedPaths { return ValueOf(b.Followed).Escaped }

// DivideLinks records the links of a backup, and which of them escape.
func (b *Backup) DivideLinks(links ResolvedPaths, escapes func(ResolvedPath) bool) {
	var divided BackupLinks
	for _, link := range links {
		if escapes(link) {
			divided.Escaped = append(divided.Escaped, link)
		} else {
			divided.Trusted = append(divided.Trusted, link)
		}
	}

	if b.Followed = nil; len(links) > 0 {
		b.Followed = &divided
	}
}

// TrustLinks lets some links no longer hide a backup.
func (b *Backup) TrustLinks(links ResolvedPaths, isShared bool) {
	escaped := b.Escapes().Without(links)
	b.Followed = &BackupLinks{Trusted: b.Links().Without(escaped), IsShared: isShared}

	if len(escaped) > 0 {
		b.Followed.Escaped = escaped
	}
}
