package fsm

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"bcm/fsm/table"
)

// Restore says what to restore, where to and how.
type Restore struct {
	Path      string    `cbor:"path,omitempty"`   // within the backup; "/" means all
	Only      []string  `cbor:"only,omitempty"`   // relative to Path: only these files and folders; all when empty
	Target    string    `cbor:"target,omitempty"` // a directory
	Origin    bool      `cbor:"origin,omitempty"` // restore to where the source was, instead of a target
	Overwrite Overwrite `cbor:"overwrite,omitempty"`
	DryRun    bool      `cbor:"dry_run,omitempty"` // only report what would change
	// when a restore with [Beside] was requested; it is part of the new names
	At     table.Time `cbor:"at,omitempty"`
	Owners Owners     `cbor:"owners,omitempty" since:"3"`

	// Exact also removes what was added to the restored folders after the backup.
	Exact bool `cbor:"exact,omitempty" since:"6"`

	// Confined keeps the restore at the origin, or in a new or empty folder below the restore folders of its node. The
	// cluster sets it for users without the right data:write.
	Confined bool `cbor:"confined,omitempty" since:"7"`
	// Limited keeps a backup manager from reaching the origin through other symlinks than those of the order, which
	// could lead to the files of another client. The cluster sets it for limited users, and for their clients.
	Limited bool `cbor:"limited,omitempty" since:"16"`
	// WithholdsCredentials leaves out the files that contain a credential of bcm. The cluster sets it for users without
	// the right cluster:write, except at the origin.
	WithholdsCredentials bool `cbor:"withholds_credentials,omitempty" since:"17"`

	// Exclude has patterns like those of a [Source]. Matching paths are neither written nor removed.
	Exclude []string `cbor:"exclude,omitempty" since:"15"`
	// CheckRoom refuses a restore that doesn't fit. It is off while older managers couldn't turn it off.
	CheckRoom bool `cbor:"check_room,omitempty" since:"15"`

	Until       table.Time `cbor:"until,omitempty" since:"15"`       // for a database; 0 is the end of its log
	Tablespaces string     `cbor:"tablespaces,omitempty" since:"15"` // the folder for those of a database
	Disk        string     `cbor:"disk,omitempty" since:"15"`        // a block device to write, instead of a target

	// EncryptedIn is the id of a later backup. It selects the files that look encrypted there.
	EncryptedIn string `cbor:"encrypted_in,omitempty" since:"17"`

	// Undoes is the id of the restore whose replaced files this one puts back. Target and Origin are those of that one.
	Undoes string `cbor:"undoes,omitempty" since:"17"`
	NoUndo bool   `cbor:"no_undo,omitempty" since:"17"` // files are replaced and removed without an undo backup
}

// IsUnderstoodBy reports whether a node would obey all options. Older programs ignore unknown fields.
func (r *Restore) IsUnderstoodBy(n *Node) bool {
	return len(r.Exclude) == 0 && !r.IsOfWorkload() || !n.Predates(15)
}

// IsGuardedBy reports whether a node would restore safely. Version 0.13.0 can make private files readable for all
// users, and lets a confined restore overwrite files. A block device has neither files nor folders.
func (r *Restore) IsGuardedBy(n *Node) bool { return r.Disk != "" || !n.Predates(17) }

// Folders returns the folders that the restore names.
func (r *Restore) Folders() []string {
	return slices.DeleteFunc([]string{r.Tablespaces, r.Target}, func(dir string) bool { return dir == "" })
}

// IsOfDatabase reports whether the restore makes the data folder of a server. b is nil if its backup is gone.
func (r *Restore) IsOfDatabase(b *Backup) bool {
	return r.Until != 0 || b != nil && b.Covers() != Span{} && r.IsWhole()
}

// IsOfWorkload reports whether the restore has an option for databases or disks.
func (r *Restore) IsOfWorkload() bool { return r.Until != 0 || r.Tablespaces != "" || r.Disk != "" }

// IsWhole reports whether the restore selects the root of the backup.
func (r *Restore) IsWhole() bool {
	return strings.Trim(r.Path, "/") == "" && len(r.Only) == 0 && r.EncryptedIn == ""
}

// Overwrite is what happens to existing files that are different.
type Overwrite string

// The overwrite rules.
const (
	Never   Overwrite = "never"
	Always  Overwrite = "always"
	IfNewer Overwrite = "if-newer" // when the one in the backup is newer
	Beside  Overwrite = "beside"   // the one in the backup is restored next to it, under another name

	IfEncrypted Overwrite = "if-encrypted" // when the existing one looks encrypted
)

// Replaces reports whether existing files may lose their content.
func (o Overwrite) Replaces() bool { return o == Always || o == IfNewer || o == IfEncrypted }

// Overwrites returns the overwrite rules.
func Overwrites() []Overwrite { return []Overwrite{Never, Always, IfNewer, Beside, IfEncrypted} }

// Owners says to whom restored files belong.
type Owners string

// The ways to find the owners of restored files.
const (
	OwnersByNumber Owners = ""     // users and groups with the same numbers as on the client
	OwnersByName   Owners = "name" // users and groups with the same names as on the client
)

// Limits on the paths that a restore may name.
const (
	MaxOnlyPaths      = 1000
	maxPath           = 4 << 10
	maxTotalPathBytes = 64 << 10 // bytes
	maxQuotedBytes    = 1 << 9   // how much of a bad value an error message quotes
)

// CommonFolder returns the deepest folder that contains all paths, and the paths relative to it.
// only is empty when the whole folder is chosen. A path within another one is redundant and
// left out.
func CommonFolder(paths []string) (folder string, only []string) {
	clean := make([]string, len(paths))
	for i, p := range paths {
		clean[i] = path.Clean("/" + p)
	}

	slices.Sort(clean)
	var chosen []string
	for _, p := range clean {
		if !slices.ContainsFunc(chosen, func(c string) bool { return isWithin(p, c) }) {
			chosen = append(chosen, p)
		}
	}

	if len(chosen) == 0 {
		return "/", nil
	}
	if len(chosen) == 1 {
		return chosen[0], nil
	}

	folder = path.Dir(chosen[0])
	for _, p := range chosen[1:] {
		for !isWithin(p, folder) {
			folder = path.Dir(folder)
		}
	}

	for _, p := range chosen {
		only = append(only, strings.TrimPrefix(strings.TrimPrefix(p, folder), "/"))
	}

	return folder, only
}

// isWithin reports whether a clean path is folder itself or within it.
func isWithin(p, folder string) bool {
	return folder == "/" || p == folder || strings.HasPrefix(p, folder+"/")
}

// Check sets the defaults of a restore and validates it.
func (r *Restore) Check() error { return r.check(true, Overwrites()) }

// CheckIn is [Restore.Check] for commands, which may be replayed from an old log.
func (r *Restore) CheckIn(t *Tables) error {
	rules := Overwrites()
	if t.AwaitsFormat(17) {
		rules = Without(rules, []Overwrite{IfEncrypted})
	}

	return r.check(!t.ReplaysBefore(6), rules)
}

func (r *Restore) check(allowsLongPaths bool, rules []Overwrite) error {
	if err := r.checkTarget(); err != nil {
		return err
	}

	if r.Owners == "number" {
		r.Owners = OwnersByNumber
	}
	if r.Owners != OwnersByNumber && r.Owners != OwnersByName {
		return InvalidField("owners", "%q is neither name nor number",
			Truncate(string(r.Owners), maxQuotedBytes))
	}

	size := 0
	for _, p := range append([]string{r.Path}, r.Only...) {
		if slices.Contains(strings.Split(p, "/"), "..") || strings.ContainsRune(p, 0) {
			return InvalidField("path", "must not contain ..")
		}

		tooLong := len(p) > maxPath && !allowsLongPaths
		size += len(p)
		if tooLong || size > maxTotalPathBytes || len(r.Only) > MaxOnlyPaths {
			return InvalidField("paths",
				"are too many or too long: at most %d, with %d bytes together; restore their common folder instead",
				MaxOnlyPaths, maxTotalPathBytes)
		}
	}

	if err := r.checkExcludes(); err != nil {
		return err
	}

	if r.Path == "" {
		r.Path = "/"
	}
	if r.Exact {
		return r.checkExact()
	}
	if r.Disk != "" {
		r.Overwrite = Always
	}
	if r.Overwrite == "" {
		r.Overwrite = Never
	}
	if !slices.Contains(rules, r.Overwrite) {
		return NotOneOf("overwrite", r.Overwrite, rules)
	}

	return nil
}

func (r *Restore) checkTarget() error {
	forDatabase := r.Until != 0 || r.Tablespaces != ""
	forFiles := r.Origin || r.Exact || len(r.Exclude)+len(r.Only) > 0

	switch {
	case r.Disk != "" && (r.Target != "" || forFiles || forDatabase || cmp.Or(r.Overwrite, Always) != Always):
		return InvalidField("disk", "takes one image as it is: leave out the target and the options for folders")
	case r.Disk != "":
		return checkAbsolute("disk", r.Disk)
	case forDatabase && (forFiles || !r.IsWhole()):
		return InvalidField("target", "a database is restored whole, into an empty folder: "+
			"leave out paths, excludes, origin and exact")
	case r.Origin && r.Target != "":
		return InvalidField("target", "a restore to the origin has no other target")
	case r.Origin:
		return nil
	}

	return cmp.Or(checkAbsolute("target", r.Target), checkAbsolute("tablespaces", cmp.Or(r.Tablespaces, "/")))
}

func checkAbsolute(field, p string) error {
	if !strings.HasPrefix(p, "/") || strings.ContainsRune(p, 0) || len(p) > maxPath {
		return InvalidField(field, "%q is not an absolute path", Truncate(p, maxQuotedBytes))
	}
	return nil
}

func (r *Restore) checkExcludes() error {
	if len(r.Exclude) > MaxOnlyPaths || len(strings.Join(r.Exclude, "")) > maxTotalPathBytes {
		return InvalidField("exclude", "takes at most %d patterns, with %d bytes together",
			MaxOnlyPaths, maxTotalPathBytes)
	}

	for _, pattern := range r.Exclude {
		if strings.TrimSpace(pattern) == "" {
			return InvalidField("exclude", "must not contain an empty pattern")
		}
		if _, err := path.Match(pattern, ""); err != nil {
			return InvalidField("exclude",
				`%q is not a valid pattern: close each [ with ], or write \[ for a literal bracket`,
				Truncate(pattern, maxQuotedBytes))
		}
	}

	return nil
}

// checkExact sets the overwrite rule of an exact restore and validates it.
func (r *Restore) checkExact() error {
	if r.Overwrite != "" && r.Overwrite != Always {
		return InvalidField("overwrite",
			"an exact restore replaces all files that differ; leave this out or choose always")
	}
	if path.Clean(r.Target) == "/" {
		return InvalidField("target",
			"an exact restore to / would remove all other files of the node; choose a folder, or the origin")
	}

	r.Overwrite = Always
	return nil
}
