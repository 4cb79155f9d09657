package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

func TestNodeCommands(t *testing.T) {
	env := fsmtest.Populated(t)
	joining := func(change func(*command.JoinNode)) *command.JoinNode {
		c := env.Joining("n9", "jt", "jt-hash", fsm.RoleBackupManager)
		if change != nil {
			change(c)
		}
		return c
	}

	cert := func(id, node string) *command.IssueCertificate {
		return &command.IssueCertificate{
			Certificate: fsm.Certificate{
				Meta:     table.Meta{ID: id},
				Node:     node,
				NotAfter: fsmtest.StartTime.Add(48 * time.Hour),
			},
		}
	}

	runCases(t, []commandCase{
		{
			name: "",
			by:   "system:join",
			cmd:  joining(nil),
			code: "",
			want: []string{"+ certificates/cert-n9", "+ nodes/n9", "~ tokens/jt used: <nil> → 1"},
		},
		{
			name: "wrong secret",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Secret = []byte("x") }),
			code: fsm.Unauthorized,
			want: nil,
		},
		{"no such token", "system:join", joining(func(c *command.JoinNode) { c.Token = "x" }), fsm.Unauthorized, nil},
		{
			name: "a session is no join token",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Token, c.Secret = "ses", []byte("ses-hash") }),
			code: fsm.Unauthorized,
			want: nil,
		},
		{
			name: "a role too many",
			by:   "system:join",
			cmd: joining(func(c *command.JoinNode) {
				c.Node.Roles = []string{fsm.RoleBackupManager, fsm.RoleManager}
			}),
			code: fsm.Denied,
			want: nil,
		},
		{"no role", "system:join", joining(func(c *command.JoinNode) { c.Node.Roles = nil }), fsm.Denied, nil},
		{
			name: "name taken",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.Name = "name-b1" }),
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "certificate taken",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Certificate.ID = "cert-b1" }),
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "another key for a member",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.ID = "b1" }),
			code: fsm.Conflict,
			want: nil,
		},
		{"too many slots", "system:join", joining(func(c *command.JoinNode) { c.Node.Slots = 5000 }), fsm.Invalid, nil},
		{"by a user", "user:root", joining(nil), fsm.Denied, nil},

		{
			name: "offline",
			by:   "plan:members",
			cmd: &command.MarkNode{
				ID:       "b1",
				From:     fsm.Online,
				To:       fsm.Offline,
				LastSeen: fsmtest.StartTime.Add(time.Minute),
			},
			code: "",
			want: []string{"~ nodes/b1 last_seen: 12:00:"},
		},
		{
			name: "seen otherwise",
			by:   "plan:members",
			cmd:  &command.MarkNode{ID: "b1", From: fsm.Offline, To: fsm.Online},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "no such status",
			by:   "plan:members",
			cmd:  &command.MarkNode{ID: "b1", From: fsm.Online, To: "asleep"},
			code: fsm.Invalid,
			want: nil,
		},
		{"unknown", "plan:members", &command.MarkNode{ID: "x", From: fsm.Online, To: fsm.Offline}, fsm.NotFound, nil},
		{"by a user", "user:root", &command.MarkNode{ID: "b1", From: fsm.Online, To: fsm.Offline}, fsm.Denied, nil},

		{
			name: "",
			by:   "node:s1",
			cmd: &command.ReportNode{
				ID:       "s1",
				Version:  "2",
				Capacity: fsm.Capacity{Total: 9},
				Slots:    4,
			},
			code: "",
			want: []string{"~ nodes/s1 addresses"},
		},
		{"another", "node:b1", &command.ReportNode{ID: "s1"}, fsm.Denied, nil},
		{"unknown", "system:x", &command.ReportNode{ID: "x"}, fsm.NotFound, nil},
		{"by a stranger", "node:x", &command.ReportNode{ID: "x"}, fsm.Denied, nil},

		{"", "node:b1", &command.LeaveNode{ID: "b1"}, "", []string{"~ nodes/b1 status: online → left"}},
		{"another", "node:b2", &command.LeaveNode{ID: "b1"}, fsm.Denied, nil},

		{"not drained", "plan:drain", &command.DrainNode{ID: "b1"}, fsm.Conflict, nil},
		{"unknown", "plan:drain", &command.DrainNode{ID: "x"}, fsm.NotFound, nil},
		{"by a user", "user:root", &command.DrainNode{ID: "m1"}, fsm.Denied, nil},
		{
			name: "mode",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Mode: new(fsm.Draining)},
			code: "",
			want: []string{"~ nodes/b1 mode: active → draining"},
		},
		{
			name: "labels and site",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Site: new("fra"), Labels: new(map[string]string{"rack": "1"})},
			code: "",
			want: []string{"~ nodes/b1 labels: <nil> → map[rack:1], site: <nil> → fra"},
		},
		{"no such mode", "user:op", &command.UpdateNode{ID: "b1", Mode: new(fsm.NodeMode("lazy"))}, fsm.Invalid, nil},
		{
			name: "a role fewer",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "s2", Roles: &fsm.RoleNames{fsm.RoleBackupManager}},
			code: "",
			want: []string{"~ nodes/s2 roles"},
		},
		{
			name: "a role that its certificate does not allow",
			by:   "user:root",
			cmd:  &command.UpdateNode{ID: "b1", Roles: &fsm.RoleNames{fsm.RoleStorage}},
			code: fsm.Invalid,
			want: nil,
		},
		{"no role", "user:root", &command.UpdateNode{ID: "b1", Roles: &fsm.RoleNames{}}, fsm.Invalid, nil},
		{
			name: "a bad label",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Labels: new(map[string]string{"": "1"})},
			code: fsm.Invalid,
			want: nil,
		},
		{"without the right", "user:aud", &command.UpdateNode{ID: "b1", Mode: new(fsm.Draining)}, fsm.Denied, nil},
		{"stale", "user:op", &command.UpdateNode{ID: "b1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.UpdateNode{ID: "x"}, fsm.NotFound, nil},

		{"online", "user:op", &command.RemoveNode{ID: "b2"}, fsm.Conflict, nil},
		{
			name: "online, forced",
			by:   "user:op",
			cmd:  &command.RemoveNode{ID: "b2", Force: true},
			code: "",
			want: []string{"- nodes/b2", "~ certificates/cert-b2 revoked_at"},
		},
		{"the only manager", "user:root", &command.RemoveNode{ID: "m1", Force: true}, fsm.Conflict, nil},
		{"stale", "user:op", &command.RemoveNode{ID: "b2", IfIndex: 1, Force: true}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.RemoveNode{ID: "x"}, fsm.NotFound, nil},
		{"without the right", "user:aud", &command.RemoveNode{ID: "b2", Force: true}, fsm.Denied, nil},

		{"", "node:b1", cert("c9", "b1"), "", []string{"+ certificates/c9", "~ nodes/b1 certificate: cert-b1 → c9"}},
		{"for another", "node:b2", cert("c9", "b1"), fsm.Denied, nil},
		{"taken", "node:b1", cert("cert-b1", "b1"), fsm.Conflict, nil},
		{"for nobody", "system:x", cert("c9", "x"), fsm.NotFound, nil},
		{"by a user", "user:root", cert("c9", "b1"), fsm.Denied, nil},

		{"", "user:adm", &command.RevokeCertificate{ID: "cert-b1"}, "", []string{"~ certificates/cert-b1 revoked_at"}},
		{"unknown", "user:adm", &command.RevokeCertificate{ID: "x"}, fsm.NotFound, nil},
		{"without the right", "user:op", &command.RevokeCertificate{ID: "cert-b1"}, fsm.Denied, nil},
	})
}
