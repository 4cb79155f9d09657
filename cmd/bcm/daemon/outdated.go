package daemon

import (
	"net/http"

	"bcm/api/problem"
	"bcm/fsm"
)

// refuseWhileOutdated answers with the reason, instead of the API, while the state waits for its upgrade. Only /livez
// succeeds, so that no supervisor restarts a manager that is needed for the majority.
func (m *manager) refuseWhileOutdated(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m.state.Now().IsOutdated() && r.URL.Path != "/livez" {
			// After a start, the state passes through old formats. View waits until the log is replayed.
			v, err := m.node.View(r.Context(), fsm.Local())
			if err == nil {
				err = v.CheckFormat()
			}
			if err != nil {
				problem.Write(m.log, w, err)
				return
			}
		}

		api.ServeHTTP(w, r)
	})
}
