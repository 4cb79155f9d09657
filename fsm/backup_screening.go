package fsm

import (
	"fmt"
	"path"
	"slices"
)

// The limits of the lists of a [Screening].
const (
	MaxWaves           = 10
	MaxExamples        = 5
	MaxShrunkenFolders = 20
)

// minAffectedFiles is how many files must be encrypted, or gone from a folder, for a backup to be suspicious.
const minAffectedFiles = 20

// RejectedText is the anomaly of a backup with [Screening.IsRejected].
const RejectedText = "a user has rejected it or an earlier backup"

// Screening says what has become of the files of earlier backups; see [View.BaselineOf].
type Screening struct {
	Waves    []Wave          `cbor:"waves,omitempty"` // the one with the oldest good backup first
	Examples []EncryptedFile `cbor:"examples,omitempty"`
	// IsOngoing says that an attack was found before, and too few of its files have come back.
	IsOngoing bool `cbor:"is_ongoing,omitempty"`

	// LacksFolder says that no encrypted file of some folder has come back.
	LacksFolder bool `cbor:"lacks_folder,omitempty"`
	// IsCleanUp says that the totals have fallen only because caches or the leftovers of an attack have gone.
	IsCleanUp bool `cbor:"is_clean_up,omitempty"`

	// The most that one of the compared backups has.
	ComparedFiles int64 `cbor:"compared_files,omitempty"`
	ComparedBytes int64 `cbor:"compared_bytes,omitempty"`

	// Reference is the id of the backup from before the folders have shrunk, or before the rejection.
	Reference string           `cbor:"reference,omitempty"`
	Shrunken  []ShrunkenFolder `cbor:"shrunken,omitempty"`

	// Failure says why some files could not be compared.
	Failure string `cbor:"failure,omitempty"`
	// IsInNewRepository says that the previous backup is in another repository, so that nothing was compared.
	IsInNewRepository bool `cbor:"is_in_new_repository,omitempty"`
	// IsRejected says that a user has rejected this backup or an earlier one.
	IsRejected bool `cbor:"is_rejected,omitempty"`
}

// Wave stands for files that one backup has in readable form, and a later one encrypted. The state doesn't list them:
// a node finds them again by comparing the two.
type Wave struct {
	Good    string `cbor:"good"`              // id of the backup with the readable files
	Witness string `cbor:"witness,omitempty"` // id of the one with the encrypted files; "" for the screened backup

	// The files that have not come back, and that no wave before this one counts.
	Files  int64  `cbor:"files,omitempty"`
	Bytes  int64  `cbor:"bytes,omitempty"`
	Digest uint64 `cbor:"digest,omitempty"` // the sum of the hashes of their paths
}

// Encrypted returns the sums of all waves.
func (s *Screening) Encrypted() (sum Wave) {
	for _, w := range ValueOf(s).Waves {
		sum.Files += w.Files
		sum.Bytes += w.Bytes
		sum.Digest += w.Digest
	}

	return sum
}

// EncryptedFile is a file that looks encrypted.
type EncryptedFile struct {
	Path      string `cbor:"path"`      // on the client
	Successor string `cbor:"successor"` // its name now
}

// ShrunkenFolder is a source path or a folder with people's data that has lost files.
type ShrunkenFolder struct {
	Path         string `cbor:"path"`           // on the client
	Files        int64  `cbor:"files"`          // in the reference
	Left         int64  `cbor:"left,omitempty"` // in the folder now, or moved elsewhere
	IsSourcePath bool   `cbor:"is_source_path,omitempty"`
	IsOngoing    bool   `cbor:"is_ongoing,omitempty"` // it was empty in the previous backup too
}

// HasShrunk reports whether the loss is large enough to add up with later ones.
func (f ShrunkenFolder) HasShrunk() bool {
	const minShare = 20 // a twentieth

	return f.Files >= minAffectedFiles && (f.Files-f.Left)*minShare >= f.Files
}

// IsEmptied reports whether a folder has lost nine tenths of its files, or a source path more than half.
// After that, it needs half of them back.
func (f ShrunkenFolder) IsEmptied() bool {
	switch {
	case f.Files-f.Left < minAffectedFiles:
		return false
	case f.IsSourcePath || f.IsOngoing:
		return f.Left*maxFileRatio < f.Files
	}

	return f.Left*10 <= f.Files
}

// HasFindings reports whether anything counts, so that later findings add to it.
func (s *Screening) HasFindings() bool {
	return s != nil && (len(s.Waves) > 0 || len(s.Shrunken) > 0 || s.Failure != "" || s.IsRejected ||
		s.IsCleanUp || s.IsInNewRepository)
}

// LooksEncrypted reports whether many files are encrypted, or half of a small source, such as a dump.
func (s *Screening) LooksEncrypted() bool {
	sum := s.Encrypted()
	if sum.Files == 0 {
		return false
	}

	isHalf := 2*sum.Files >= s.ComparedFiles || 2*sum.Bytes >= s.ComparedBytes
	return sum.Files >= minAffectedFiles || isHalf || s.IsOngoing
}

// HasEncryptedFiles reports whether the backup itself contains some, and doesn't only lack their originals.
func (s *Screening) HasEncryptedFiles() bool {
	return slices.ContainsFunc(s.Waves, func(w Wave) bool { return w.Witness == "" && w.Files > 0 })
}

// IsAlarming reports whether the findings make a backup suspicious.
func (s *Screening) IsAlarming() bool {
	return s != nil && (s.LooksEncrypted() || s.IsRejected || slices.ContainsFunc(s.Shrunken, ShrunkenFolder.IsEmptied))
}

// IsUnderAttack reports whether the files of a backup look encrypted or were rejected, and nobody has accepted that.
func (b *Backup) IsUnderAttack() bool {
	return b.Anomaly != "" && (b.Screening.LooksEncrypted() || ValueOf(b.Screening).IsRejected)
}

// Exceeds reports whether the findings are alarming, and are not those that a person has seen. That may be nil.
func (s *Screening) Exceeds(seen *Screening) bool {
	if !s.IsAlarming() {
		return false
	}

	known := ValueOf(seen)
	isNews := func(f ShrunkenFolder) bool {
		return f.IsEmptied() && !slices.ContainsFunc(known.Shrunken, func(other ShrunkenFolder) bool {
			return other.Path == f.Path && other.IsEmptied() && other.Left-f.Left < minAffectedFiles
		})
	}
	hasOtherFiles := s.LooksEncrypted() && s.Encrypted().Digest != seen.Encrypted().Digest

	return hasOtherFiles || s.IsRejected && !known.IsRejected || slices.ContainsFunc(s.Shrunken, isNews)
}

// Anomalies describes the alarming findings.
func (s *Screening) Anomalies() (found []string) {
	if s == nil {
		return nil
	}

	if s.IsRejected {
		found = append(found, RejectedText)
	}
	if s.LooksEncrypted() {
		found = append(found, s.DescribeEncrypted())
	}

	switch {
	case !s.LooksEncrypted():
	case s.Failure != "" || s.IsInNewRepository:
		found = append(found, "bcm can't see whether they are back, so accept a backup once they are")
	case !s.HasEncryptedFiles():
		found = append(found, "if this task no longer needs them, accept the backup")
	}

	for _, f := range s.Shrunken {
		if f.IsEmptied() {
			found = append(found, fmt.Sprintf("%s: only %d of %d files are left", f.Path, f.Left, f.Files))
		}
	}

	return found
}

// DescribeEncrypted names the number of encrypted files and an example.
func (s *Screening) DescribeEncrypted() string {
	files := s.Encrypted().Files
	text := fmt.Sprintf("%d files look encrypted", files)

	switch {
	case !s.HasEncryptedFiles():
		text = "it still lacks the originals of " + Plural(files, "encrypted file")
	case files == 1:
		text = "1 file looks encrypted"
	}

	if len(s.Examples) == 0 {
		return text
	}

	return text + ", such as " + s.Examples[0].String()
}

func (f EncryptedFile) String() string {
	if f.Successor == path.Base(f.Path) {
		return f.Path
	}

	return f.Path + " (now " + f.Successor + ")"
}

// Limited returns a copy that is small enough for the state.
func (s *Screening) Limited() *Screening {
	kept := *s
	kept.Failure, kept.IsRejected = Truncate(s.Failure, MaxWarningBytes), false
	kept.Waves = slices.Clone(s.Waves[:min(len(s.Waves), MaxWaves)])
	kept.Examples = slices.Clone(s.Examples[:min(len(s.Examples), MaxExamples)])
	kept.Shrunken = slices.Clone(s.Shrunken[:min(len(s.Shrunken), MaxShrunkenFolders)])

	for i, f := range kept.Examples {
		kept.Examples[i] = EncryptedFile{Truncate(f.Path, maxPathBytes), Truncate(f.Successor, maxPathBytes)}
	}
	for i, f := range kept.Shrunken {
		kept.Shrunken[i].Path = Truncate(f.Path, maxPathBytes)
	}

	return &kept
}
