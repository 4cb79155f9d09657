package bottleneck

import (
	"testing"

	"bcm/fsm"
)

func TestBlame(t *testing.T) {
	for name, c := range map[string]struct {
		active    []Step
		cpuIsBusy bool
		want      fsm.Times
	}{
		"waiting for files":           {nil, false, fsm.Times{Source: 1}},
		"comparing unchanged files":   {nil, true, fsm.Times{CPU: 1}},
		"one file on one core":        {[]Step{Processing}, false, fsm.Times{CPU: 1}},
		"a writer waits for its pack": {[]Step{Processing, Storage}, false, fsm.Times{Storage: 1}},
		"the others use all cores":    {[]Step{Processing, Storage}, true, fsm.Times{CPU: 1}},
		"the upload is throttled":     {[]Step{Processing, Storage, Limit}, false, fsm.Times{Limit: 1}},
		"nobody waits for that":       {[]Step{Limit}, false, fsm.Times{Source: 1}},
		"the parts count instead":     {[]Step{Readers}, true, fsm.Times{}},
	} {
		var w Watch
		w.During(Storage)()
		for _, step := range c.active {
			w.During(step)
		}
		if got := w.blame(1, c.cpuIsBusy); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
