package transport

import (
	"bytes"
	"crypto/tls"
	"net"
	"time"
)

// removalNotice tells a removed manager that it was removed. Other managers write it to a
// connection for calls before they close it. A manager that was offline during its removal
// learns of it in no other way, since the leader no longer contacts it.
var removalNotice = []byte("bcm: this manager was removed from the cluster\n")

// sendRemovalNotice writes the notice if the peer was removed.
func (p *Port) sendRemovalNotice(conn *tls.Conn, alpn string) {
	raw, ok := conn.NetConn().(*trackedConn)
	if alpn != ALPNRPC || !ok || !p.cfg.WasRemoved(raw.peer.ID) {
		return
	}
	if err := conn.SetWriteDeadline(time.Now().Add(time.Second)); err != nil {
		return
	}
	if _, err := conn.Write(removalNotice); err != nil {
		p.log.Debug("cannot tell a manager that it was removed", "id", raw.peer.ID, "error", err)
	}
}

// noticeConn is a connection for calls to another manager that detects the notice.
type noticeConn struct {
	net.Conn
	port    *Port
	hasRead bool // some data has arrived already
}

func (c *noticeConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.hasRead {
		c.hasRead = true
		if bytes.HasPrefix(b[:n], removalNotice) {
			now := time.Now()
			c.port.removalNoticeAt.Store(&now)
		}
	}

	return n, err
}

// RemovalNoticeAt returns when another manager last said that this one was removed, or zero.
func (p *Port) RemovalNoticeAt() time.Time {
	if at := p.removalNoticeAt.Load(); at != nil {
		return *at
	}
	return time.Time{}
}
