package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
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
				ID:       id,
				Node:     node,
				NotAfter: fsmtest.StartTime.Add(48 * time.Hour),
			},
		}
	}

	runCases(t, []commandCase{
		{
			by:  "system:join",
			cmd: joining(nil),
			want: []string{
				"+ certificates/cert-n9",
				"+ nodes/n9",
				"~ tokens/jt seen_at: <nil> → 12:00:44, used: <nil> → 1",
			},
		},
		{
			name: "wrong secret",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Secret = []byte("x") }),
			code: fsm.Unauthorized,
		},
		{
			name: "no such token",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Token = "x" }),
			code: fsm.Unauthorized,
		},
		{
			name: "a session is no join token",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Token, c.Secret = "ses", []byte("ses-hash") }),
			code: fsm.Unauthorized,
		},
		{
			name: "a role too many",
			by:   "system:join",
			cmd: joining(func(c *command.JoinNode) {
				c.Node.Roles = []string{fsm.RoleBackupManager, fsm.RoleManager}
			}),
			code: fsm.Denied,
		},
		{
			name: "no role",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.Roles = nil }),
			code: fsm.Denied,
		},
		{
			name: "name taken",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.Name = "name-b1" }),
			code: fsm.Conflict,
		},
		{
			name: "certificate taken",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Certificate.ID = "cert-b1" }),
			code: fsm.Conflict,
		},
		{
			name: "another key for a member",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.ID = "b1" }),
			code: fsm.Conflict,
		},
		{
			name: "too many slots",
			by:   "system:join",
			cmd:  joining(func(c *command.JoinNode) { c.Node.Slots = 5000 }),
			code: fsm.Invalid,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  joining(nil),
			code: fsm.Denied,
		},

		{
			name: "offline",
			by:   "plan:members",
			cmd: &command.MarkNode{
				ID:       "b1",
				From:     fsm.Online,
				To:       fsm.Offline,
				LastSeen: fsmtest.StartTime.Add(time.Minute),
			},
			want: []string{"~ nodes/b1 drop_outs: <nil> → map[count:1"},
		},
		{
			name: "seen otherwise",
			by:   "plan:members",
			cmd:  &command.MarkNode{ID: "b1", From: fsm.Offline, To: fsm.Online},
			code: fsm.Conflict,
		},
		{
			name: "no such status",
			by:   "plan:members",
			cmd:  &command.MarkNode{ID: "b1", From: fsm.Online, To: "asleep"},
			code: fsm.Invalid,
		},
		{
			name: "unknown",
			by:   "plan:members",
			cmd:  &command.MarkNode{ID: "x", From: fsm.Online, To: fsm.Offline},
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.MarkNode{ID: "b1", From: fsm.Online, To: fsm.Offline},
			code: fsm.Denied,
		},

		{
			by: "node:s1",
			cmd: &command.ReportNode{
				ID:       "s1",
				Version:  "2",
				Capacity: fsm.Capacity{Total: 9},
				Slots:    4,
			},
			want: []string{"~ nodes/s1 addresses"},
		},
		{
			name: "another",
			by:   "node:b1",
			cmd:  &command.ReportNode{ID: "s1"},
			code: fsm.Denied,
		},
		{
			name: "unknown",
			by:   "system:x",
			cmd:  &command.ReportNode{ID: "x"},
			code: fsm.NotFound,
		},
		{
			name: "by a stranger",
			by:   "node:x",
			cmd:  &command.ReportNode{ID: "x"},
			code: fsm.Denied,
		},

		{
			by:   "node:b1",
			cmd:  &command.LeaveNode{ID: "b1"},
			want: []string{"~ nodes/b1 last_seen: 12:00:12 → 12:00:44, status: online → left"},
		},
		{
			name: "another",
			by:   "node:b2",
			cmd:  &command.LeaveNode{ID: "b1"},
			code: fsm.Denied,
		},

		{
			name: "not drained",
			by:   "plan:drain",
			cmd:  &command.DrainNode{ID: "b1"},
			code: fsm.Conflict,
		},
		{
			name: "unknown",
			by:   "plan:drain",
			cmd:  &command.DrainNode{ID: "x"},
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.DrainNode{ID: "m1"},
			code: fsm.Denied,
		},
		{
			name: "mode",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Mode: new(fsm.Draining)},
			want: []string{"~ nodes/b1 mode: active → draining"},
		},
		{
			name: "labels and site",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Site: new("fra"), Labels: new(map[string]string{"rack": "1"})},
			want: []string{"~ nodes/b1 labels: <nil> → map[rack:1], site: <nil> → fra"},
		},
		{
			name: "no such mode",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Mode: new(fsm.NodeMode("lazy"))},
			code: fsm.Invalid,
		},
		{
			name: "a role fewer",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "s2", Roles: &fsm.RoleNames{fsm.RoleBackupManager}},
			want: []string{"~ nodes/s2 roles"},
		},
		{
			name: "a role that its certificate does not allow",
			by:   "user:root",
			cmd:  &command.UpdateNode{ID: "b1", Roles: &fsm.RoleNames{fsm.RoleStorage}},
			code: fsm.Invalid,
		},
		{
			name: "no role",
			by:   "user:root",
			cmd:  &command.UpdateNode{ID: "b1", Roles: &fsm.RoleNames{}},
			code: fsm.Invalid,
		},
		{
			name: "a bad label",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", Labels: new(map[string]string{"": "1"})},
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:aud",
			cmd:  &command.UpdateNode{ID: "b1", Mode: new(fsm.Draining)},
			code: fsm.Denied,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "b1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.UpdateNode{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "online",
			by:   "user:op",
			cmd:  &command.RemoveNode{ID: "b2"},
			code: fsm.Conflict,
		},
		{
			name: "online, forced",
			by:   "user:op",
			cmd:  &command.RemoveNode{ID: "b2", Force: true},
			want: []string{
				"- nodes/b2",
				"~ certificates/cert-b2 revoked_at",
				"+ settings/gossip",
				"+ tombstones/nodes/b2",
			},
		},
		{
			name: "the only manager",
			by:   "user:root",
			cmd:  &command.RemoveNode{ID: "m1", Force: true},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.RemoveNode{ID: "b2", IfIndex: 1, Force: true},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.RemoveNode{ID: "x"},
			code: fsm.NotFound,
		},
		{
			name: "without the right",
			by:   "user:aud",
			cmd:  &command.RemoveNode{ID: "b2", Force: true},
			code: fsm.Denied,
		},

		{
			by:   "node:b1",
			cmd:  cert("c9", "b1"),
			want: []string{"+ certificates/c9", "~ nodes/b1 certificate: cert-b1 → c9"},
		},
		{
			name: "for another",
			by:   "node:b2",
			cmd:  cert("c9", "b1"),
			code: fsm.Denied,
		},
		{
			name: "taken",
			by:   "node:b1",
			cmd:  cert("cert-b1", "b1"),
			code: fsm.Conflict,
		},
		{
			name: "for nobody",
			by:   "system:x",
			cmd:  cert("c9", "x"),
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  cert("c9", "b1"),
			code: fsm.Denied,
		},

		{
			by:   "user:adm",
			cmd:  &command.RevokeCertificate{ID: "cert-b1"},
			want: []string{"~ certificates/cert-b1 revoked_at"},
		},
		{
			name: "unknown",
			by:   "user:adm",
			cmd:  &command.RevokeCertificate{ID: "x"},
			code: fsm.NotFound,
		},
		{
			name: "without the right",
			by:   "user:op",
			cmd:  &command.RevokeCertificate{ID: "cert-b1"},
			code: fsm.Denied,
		},
	})
}
