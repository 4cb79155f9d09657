//lint:file-ignore SA1019 other people's programs use the deprecated names

package client_test

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/division"
	"bcm/fsm/grid"
	"bcm/fsm/options"
	"bcm/fsm/order"
	"bcm/fsm/usage"
)

// Programs that know these types by their released import paths still compile.
var (
	_ *fsm.BucketOwnership = new(bucket.Ownership)
	_ *fsm.Amount          = new(division.Amount)
	_ *fsm.Coordination    = new(division.Coordination)
	_ *fsm.PartEnd         = new(division.End)
	_ *fsm.EndedPart       = new(division.EndedPart)
	_ *fsm.HeldPart        = new(division.HeldPart)
	_ *fsm.Reading         = new(division.Reading)
	_ *fsm.PartResult      = new(division.Result)
	_ *fsm.PartWork        = new(division.Work)
	_ *fsm.Addresses       = new(grid.Addresses)
	_ *fsm.NewNode         = new(grid.NewNode)
	_ *fsm.AddressProbe    = new(grid.Probe)
	_ *fsm.Readers         = new(options.Readers)
	_ *fsm.KnownBackup     = new(order.KnownBackup)
	_ *fsm.VolumeAccess    = new(order.VolumeAccess)
	_ *fsm.Release         = new(usage.Release)
	_ *fsm.TaskOptions     = new(fsm.Conduct)
	_ *fsm.KeyPair         = new(fsm.Pair)
	_ *fsm.RemoteKind      = new(fsm.MirrorKind)
)

// renamed has the names in package fsm of what the surfaces of releases list under other names.
var renamed = map[string]string{
	"access.Access":       "AccessRights",
	"audit.Object":        "ObjectRef",
	"audit.Reach":         "TrailReach",
	"bucket.Attachment":   "BucketAttachment",
	"bucket.Ownership":    "BucketOwnership",
	"catalog.Missed":      "MissedRuns",
	"catalog.Protection":  "BackupProtection",
	"catalog.RunOnce":     "RunMissedOnce",
	"catalog.Skip":        "SkipMissed",
	"catalog.Usage":       "RepositoryUsage",
	"catalog.Warnings":    "RunWarnings",
	"folder.Answer":       "FolderAnswer",
	"folder.Request":      "FolderRequest",
	"options.Candidate":   "RetentionCandidate",
	"sesamstate.Password": "ServerPassword",
	"setting.Maintenance": "MaintenanceSettings",
	"usage.Copy":          "CopyUsage",
	"warninglist.List":    "PackedWarnings",
	"fsm.Conduct":         "TaskOptions",
	"fsm.Pair":            "KeyPair",
	"fsm.MirrorKind":      "RemoteKind",
	"remote.MirrorKind":   "RemoteKind",
}

// formerPackages have become part of package fsm.
var formerPackages = strings.Fields(`access alerting audit bucket catalog division folder grid instance options receiver
	remote result run sesamstate setting usage warninglist`)

// exportedName matches a name with its package, if it has one, and with a field or method.
var exportedName = regexp.MustCompile(`\b(?:([a-z]+)\.)?([A-Z]\w*)(\.\w+)?`)

// inTodaysNames returns a line of a surface with the names that its types have today.
func inTodaysNames(line string) string {
	home, _, _ := strings.Cut(line, ".")
	line = strings.ReplaceAll(line, "interface{}", "any") // two names of one type

	return exportedName.ReplaceAllStringFunc(line, func(text string) string {
		match := exportedName.FindStringSubmatch(text)
		pkg, name := cmp.Or(match[1], home), match[2]
		name = cmp.Or(renamed[pkg+"."+name], name)

		if slices.Contains(formerPackages, pkg) || slices.Contains(sharedWithFSM, name) {
			pkg = "fsm"
		}

		return pkg + "." + name + match[3]
	})
}

// sharedWithFSM are types of package table that package fsm has an alias for.
var sharedWithFSM = []string{"Meta", "Table", "Time"}
