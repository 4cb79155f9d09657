package agentclient

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// managerConn is the connection to one manager.
type managerConn struct {
	fsm.Peer
	http        *http.Client
	hasAnswered bool // guarded by the mutex of the client
}

// call sends the request to one manager.
func (conn *managerConn) call(
	ctx context.Context,
	clientFor *http.Client,
	limit time.Duration,
	path string,
	headers http.Header,
	body []byte,
	out any,
) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodPost,
		"https://"+conn.Address+"/v1/agent/"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.Header = headers
	resp, err := clientFor.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAgentResponse))
	if err != nil {
		return err
	}
	if resp.StatusCode >= 300 {
		return decodeAgentError(resp, answer)
	}
	if out == nil {
		return nil
	}

	return table.Decode(answer, out)
}

// decodeAgentError decodes the error in a manager's answer.
func decodeAgentError(resp *http.Response, body []byte) error {
	e := new(fsm.Error)
	err := table.Decode(body, e)
	if err != nil || e.Code == "" {
		return fmt.Errorf("answered %s", resp.Status)
	}

	return e
}
