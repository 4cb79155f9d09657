package main

import (
	"slices"
	"strings"
)

// system has the tests that need another product or many hosts. They belong to
// "make test-systems", and so "make test-release" leaves them out.
type system struct {
	area  string
	pkg   string
	tests []string
}

// systems are sorted by their areas. Each runs alone: the kernels of guests spin while they wait for a processor.
var systems = []system{
	{"qemu", e2e, []string{"TestVirtualMachines"}},
	{"qemu", e2e, []string{"TestVirtualMachinesInGerman"}},
	{"qemu", e2e, []string{"TestWritingGuestAsInTheManual"}},
	{"qemu", e2e, []string{"TestWholeMachine"}},
	{"ceph", "bcm/agent/storage/bucket", []string{"TestStoreIsABackend/radosgw"}},
	{"nfs+samba", e2e, []string{"TestRealFileServers"}},
	{"nfs+samba", "bcm/api/loginapi", []string{"TestActiveDirectory"}},
	{"patroni", e2e, []string{"TestPatroni"}},
	{"postgresql", e2e, []string{"TestPostgreSQLPitfalls", "TestPostgreSQLAtRandomTimes"}},
	{"postgresql", e2e, []string{"TestPostgreSQLAtRandomTimesAfterUnkindEvents"}},
	{"postgresql", e2e, []string{"TestLogGoesOnDuringACopy", "TestScheduledLogGoesOnDuringACopy"}},
	{"docker", deploy, []string{"TestCompose"}},
	{"ansible", deploy, []string{"TestAnsible"}},
	{"hosts", deploy, []string{"TestManual", "TestInstallFromClone"}},
	{"peers", benchmark + "/rival", []string{"TestOnlySecureEtcdWantsAToken"}},
	{"peers", benchmark, []string{"TestEachPartInATinyForm"}},
}

func systemTests() (all []string) {
	for _, s := range systems {
		all = append(all, s.tests...)
	}

	return all
}

// systemSubtests returns the subtests of some tests that belong to a system.
func systemSubtests(tests []string) []string {
	return slices.DeleteFunc(systemTests(), func(name string) bool {
		parent, _, _ := strings.Cut(name, "/")
		return !slices.Contains(tests, parent)
	})
}

// systemParts returns the parts of "make test-systems", one for each area.
func systemParts() (all []part) {
	for _, s := range systems {
		if len(all) == 0 || all[len(all)-1].name != s.area {
			all = append(all, part{name: s.area})
		}

		last := &all[len(all)-1]
		last.solo = append(last.solo, goTest(s.area, s.pkg).only(s.tests...).withLongTests().onDisk())
	}

	return all
}
