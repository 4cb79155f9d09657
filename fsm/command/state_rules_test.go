package command

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
)

type ruleWithFields interface{ declared() (reflect.Type, fields) }

func (b byField[T]) declared() (reflect.Type, fields)        { return reflect.TypeFor[T](), b.fields }
func (s settingByField[T]) declared() (reflect.Type, fields) { return reflect.TypeFor[T](), s.fields }

// findInSources returns the first group of each match in some files.
func findInSources(t *testing.T, glob, pattern string) (found []string) {
	t.Helper()
	files, err := filepath.Glob(glob)
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: no files: %v", glob, err)
	}

	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(source), -1) {
			found = append(found, match[1])
		}
	}

	return found
}

func checkDeclaredOnce(t *testing.T, what string, existing, declared []string) {
	t.Helper()
	if missing := fsm.Without(existing, declared); len(missing) > 0 {
		t.Errorf("%s: declare in state_rules.go what a restore does with %q", what, missing)
	} else if len(declared) != len(existing) {
		t.Errorf("%s: a declaration is repeated, or names one of the unknown %q", what, fsm.Without(declared, existing))
	}
}

func declaredNames(all []declaration) (names []string) {
	for _, d := range all {
		names = append(names, strings.Fields(d.names)...)
	}
	return names
}

func TestRestoreDeclaresEachTableAndSetting(t *testing.T) {
	tables := fieldPaths(reflect.TypeFor[fsm.Tables](), "", nil)
	checkDeclaredOnce(t, "tables", tables, append(declaredNames(tableRules), "Settings"))

	const constant = `\wSetting += "([^"]+)"`
	settings := slices.Concat(findInSources(t, "../*.go", constant), findInSources(t, "../*/*.go", constant),
		[]string{fsm.ClusterID, fsm.CACertificate, fsm.CAKey, fsm.RecoveryEpoch, fsm.SyncRevision})
	checkDeclaredOnce(t, "settings", settings, declaredNames(settingRules))
}

// fieldPaths returns the stored fields of a struct. It enters the structs that are not declared as a whole.
func fieldPaths(row reflect.Type, prefix string, declared []string) (paths []string) {
	for f := range row.Fields() {
		switch path := prefix + f.Name; {
		case !f.IsExported() || f.Name == "Meta":
		case f.Type.Kind() != reflect.Struct || slices.Contains(declared, path):
			paths = append(paths, path)
		case f.Anonymous:
			paths = append(paths, fieldPaths(f.Type, prefix, declared)...)
		default:
			paths = append(paths, fieldPaths(f.Type, path+".", declared)...)
		}
	}

	return paths
}

func TestRestoreDeclaresEachField(t *testing.T) {
	covered := []string{"Token"} // a token can only be revoked
	for _, d := range slices.Concat(settingRules, tableRules) {
		for _, r := range d.rules {
			if r, ok := r.(ruleWithFields); ok {
				row, f := r.declared()
				paths := strings.Fields(f.snapshot + " " + f.present + " " + f.adjusted)
				paths = slices.AppendSeq(paths, maps.Keys(f.stricter))
				checkDeclaredOnce(t, row.Name(), fieldPaths(row, "", paths), paths)

				f.merge(reflect.New(row).Interface(), reflect.New(row).Interface()) // panics if a type is wrong
				covered = append(covered, row.Name())
			}
		}
	}

	edited := findInSources(t, "../spec/*.go", `func [A-Z]\w+\(\w+ \*fsm\.Tables, \w+ \*fsm\.(\w+)\) Fields`)
	missing := fsm.Without(edited, covered)
	if len(edited) == 0 || len(missing) > 0 {
		t.Errorf("people edit %q, but %q have no rule for each field", edited, missing)
	}
}

func TestLongerRetentionKeepsWhatEitherKeeps(t *testing.T) {
	all := []fsm.Retention{{}, {Last: 1}, {Last: 5}, {Daily: 7}, {Last: 2, Yearly: 1}}
	for _, saved := range all {
		for _, now := range all {
			got := longerRetention(saved, now).WithDefaults()
			if got.KeepsLess(saved.WithDefaults()) || got.KeepsLess(now.WithDefaults()) {
				t.Errorf("%v and %v give only %v", saved, now, got)
			}
		}
	}
}
