package fsmtest

import (
	"strconv"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamdoc"
)

// DefinitionReports returns the reports that replace a server's clients, with all that a move needs. Each client has
// the task NAME-all, which the schedule NIGHT starts with the media pool MONTH. The other pool is WEEK.
func DefinitionReports(server string, clients ...string) (reports []fsm.Command) {
	objects := make(map[fsm.RemoteKind][]fsm.Observed)
	add := func(kind fsm.RemoteKind, o fsm.Observed, doc sesamdoc.Object) {
		o.Facts.Enabled, o.Doc = true, doc.Encode()
		objects[kind] = append(objects[kind], o)
	}

	add(fsm.ServerLocation, fsm.Observed{Name: "LOCAL", Remote: "0", Zone: "UTC"}, sesamdoc.Object{})
	add(fsm.ServerSchedule, fsm.Observed{Name: "NIGHT", Period: fsm.Day}, sesamdoc.Object{"pBase": "DAILY"})
	add(fsm.ServerPool, fsm.Observed{Name: "MONTH"}, sesamdoc.Object{"eol": 30})
	add(fsm.ServerPool, fsm.Observed{Name: "WEEK"}, sesamdoc.Object{"eol": 7})

	for i, name := range clients {
		id, task := strconv.Itoa(i+1), name+"-all"
		keys := []string{"clients/#" + id, "locations/#0"}
		add(fsm.ServerClient, fsm.Observed{Name: name, Remote: id, ListKeys: keys}, sesamdoc.Object{"name": name})
		add(fsm.ServerTask, fsm.Observed{Name: task, Parent: name, Schedules: []string{"NIGHT"}},
			sesamdoc.Object{"source": "/srv"})
		add(fsm.ServerEvent, fsm.Observed{Name: task + " #" + id, Remote: id, Parent: task},
			sesamdoc.Object{"scheduleName": "NIGHT", "mediaPool": "MONTH", "fdiType": "F"})
	}

	for _, kind := range []fsm.RemoteKind{
		fsm.ServerClient, fsm.ServerTask, fsm.ServerSchedule, fsm.ServerEvent, fsm.ServerPool, fsm.ServerLocation,
	} {
		report := &command.ObserveObjects{Server: server, Kind: kind, Complete: true}
		report.Objects, reports = objects[kind], append(reports, report)
	}

	return reports
}
