package structure_test

import (
	"go/ast"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// judgesBackups matches the packages that see the rows of backups, or their JSON.
	judgesBackups = regexp.MustCompile(`^bcm/(api|cluster|cmd/bcm|fsm|api/notify)\b`)

	// A condition is made of these. The first may not be read at all, the others not be combined outside fsm.
	damageFields = []string{"DamagedAt", "GivenUp", "IsBackupLost"}
	doubtFields  = []string{"Anomaly", "Omissions", "DrillError", "Lost"}

	mayReadRawCondition = []string{
		// define it, and translate it for older programs
		"fsm/backup_condition.go", "api/backupapi/condition.go", "cmd/bcm/cli/command/condition.go",
		// record damage and its end
		"fsm/repository_repair.go", "fsm/command/job_verify.go", "fsm/command/repository_repair_steps.go",
		"fsm/command/repository_loss.go",
		// says which replicas have a backup, also for commands, which must not use a condition
		"fsm/copy_backups.go",
		// says which backups a repair would give up
		"fsm/loss/data.go",
		// decide what verifications and prunes look for
		"fsm/dispatch/job.go", "fsm/dispatch/prune.go", "cluster/plan/maintain.go", "cluster/plan/prove.go",
		// mean attempts and moves that were given up
		"fsm/command/run.go", "cmd/bcm/cli/cluster/balance.go",
	}
)

func TestOneConditionOfBackups(t *testing.T) {
	for _, p := range packages(t) {
		for _, name := range p.GoFiles {
			path := strings.TrimPrefix(p.ImportPath, "bcm/") + "/" + name
			if !judgesBackups.MatchString(p.ImportPath) || slices.Contains(mayReadRawCondition, path) {
				continue
			}

			fset, file := parse(t, filepath.Join(p.Dir, name))
			for n := range ast.Preorder(file) {
				if selected(n, damageFields) != "" || !strings.HasPrefix(path, "fsm/") && combinesDoubts(n) {
					t.Errorf("%s: judges a backup by raw fields; use View.Condition", fset.Position(n.Pos()))
				}
			}
		}
	}
}

// selected returns the name that a node selects if it is one of some, and otherwise "".
func selected(n ast.Node, names []string) string {
	s, ok := n.(*ast.SelectorExpr)
	if ok && slices.Contains(names, s.Sel.Name) {
		return s.Sel.Name
	}
	return ""
}

func combinesDoubts(n ast.Node) bool {
	e, ok := n.(*ast.BinaryExpr)
	if !ok || e.Op != token.LAND && e.Op != token.LOR {
		return false
	}

	used := map[string]bool{}
	for part := range ast.Preorder(e) {
		used[selected(part, doubtFields)] = true
	}

	delete(used, "")
	return len(used) > 1
}
