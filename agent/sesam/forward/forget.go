package forward

// Forget drops the sessions and idle connections of a server that must not be contacted. It doesn't log
// out, so the sessions expire on the server.
func (c *Forwarder) Forget(server string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key, pool := range c.pools {
		if key.server == server {
			delete(c.pools, key)
			pool.HTTP.CloseIdleConnections()
			pool.transport.shutdown()
		}
	}
}
