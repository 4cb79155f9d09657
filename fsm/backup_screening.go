package fsm

import (
	"fmt"
	"path"
	"slices"
)

// The limits of the lists of a [Screening].
const (
	MaxExamples        = 5
	MaxShrunkenFolders = 20
)

// minAffectedFiles is how many files must be encrypted, or gone from a folder, for a backup to be suspicious.
const minAffectedFiles = 20

// Screening says what has become of the files of an earlier backup, the reference; see [View.ReferenceOf].
type Screening struct {
	Reference      string `cbor:"reference,omitempty"` // id; "" if there is no earlier backup
	ReferenceFiles int64  `cbor:"reference_files,omitempty"`
	ReferenceBytes int64  `cbor:"reference_bytes,omitempty"`

	EncryptedFiles int64           `cbor:"encrypted_files,omitempty"`
	EncryptedBytes int64           `cbor:"encrypted_bytes,omitempty"` // in the reference
	Examples       []EncryptedFile `cbor:"examples,omitempty"`

	Shrunken []ShrunkenFolder `cbor:"shrunken,omitempty"`

	// Failure says why the files could not be compared.
	Failure string `cbor:"failure,omitempty"`
	// IsRejected says that a user has rejected this backup or an earlier one.
	IsRejected bool `cbor:"is_rejected,omitempty"`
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
}

// HasShrunk reports whether the loss is large enough to add up with later ones.
func (f ShrunkenFolder) HasShrunk() bool {
	const minShare = 20 // a twentieth
	lost := f.Files - f.Left

	return lost >= minAffectedFiles && lost*minShare >= f.Files
}

// IsEmptied reports whether a folder has lost nine tenths of its files, or a source path more than half.
func (f ShrunkenFolder) IsEmptied() bool {
	if f.IsSourcePath {
		return f.HasShrunk() && f.Left*maxFileRatio < f.Files
	}

	return f.HasShrunk() && f.Left*10 <= f.Files
}

// HasFindings reports whether anything counts. Such a backup doesn't become the reference, so that slow attacks add up.
func (s *Screening) HasFindings() bool {
	return s != nil && (s.EncryptedFiles > 0 || len(s.Shrunken) > 0 || s.Failure != "" || s.IsRejected)
}

// LooksEncrypted reports whether many files are encrypted, or half of a small source, such as a dump.
func (s *Screening) LooksEncrypted() bool {
	if s == nil || s.EncryptedFiles == 0 {
		return false
	}

	isHalf := 2*s.EncryptedFiles >= s.ReferenceFiles || 2*s.EncryptedBytes >= s.ReferenceBytes
	return s.EncryptedFiles >= minAffectedFiles || isHalf
}

// IsAlarming reports whether the findings make a backup suspicious.
func (s *Screening) IsAlarming() bool {
	return s != nil && (s.LooksEncrypted() || s.IsRejected || slices.ContainsFunc(s.Shrunken, ShrunkenFolder.IsEmptied))
}

// IsUnderAttack reports whether the files of a backup look encrypted or were rejected, and nobody has accepted that.
func (b *Backup) IsUnderAttack() bool {
	return b.Anomaly != "" && (b.Screening.LooksEncrypted() || ValueOf(b.Screening).IsRejected)
}

// Exceeds reports whether the findings are alarming, and go beyond those that a person has seen. That may be nil.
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
	hasMoreEncrypted := s.LooksEncrypted() && s.EncryptedFiles > known.EncryptedFiles

	return hasMoreEncrypted || s.IsRejected && !known.IsRejected || slices.ContainsFunc(s.Shrunken, isNews)
}

// Anomalies describes the alarming findings.
func (s *Screening) Anomalies() (found []string) {
	if s == nil {
		return nil
	}

	if s.IsRejected {
		found = append(found, "a user has rejected it or an earlier backup")
	}
	if s.LooksEncrypted() {
		found = append(found, s.DescribeEncrypted())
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
	text := fmt.Sprintf("%d files look encrypted", s.EncryptedFiles)
	if s.EncryptedFiles == 1 {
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
