package source

import (
	"regexp"

	"bcm/agent/backup/kopia/tree"
)

// A change of one byte stores its whole chunk again. Most files are replaced as a whole, so large chunks
// keep the index small at no cost. Dumps, databases and disk images change in a few places, and get small
// chunks.

const (
	// fineSplitter makes 16 times as many chunks as the splitter of the repository.
	fineSplitter = "DYNAMIC-256K-BUZHASH"
	// minFineSize is the size up to which a file is one chunk anyway.
	minFineSize = 128 << 10
)

// changesInPlace matches the names of disk images, of dumps and other plain archives, and of databases.
var changesInPlace = regexp.MustCompile(`(?i)\.(` +
	`img|raw|qcow2?|qed|vmdk|vdi|a?vhdx?|hdd|dsk|dd|` +
	`sql|dump|dmp|bak|bson|ldif|tar|` +
	`sqlite3?|db3?|ibd|mdf|ndf|dbf|fdb|accdb|mdb|edb|pst|ost|nsf|mbox` +
	`)$|^ibdata\d+$|^(disk|image)$|(^|[-_.])disk[-_.]?\d+$`)

// splitterFor returns the name of the splitter for a file, or "" for that of the repository. earlier is
// its entry in an earlier snapshot if it is unchanged.
func splitterFor(f *fileNode, earlier *tree.Entry) string {
	switch {
	case earlier != nil: // equal content must get the same object ID
		return earlier.Attributes.Splitter
	case f.stat.Nlink > 1: // a restore only links names with the same object ID
		return ""
	case f.size > minFineSize && changesInPlace.MatchString(f.diskName):
		return fineSplitter
	}

	return ""
}
