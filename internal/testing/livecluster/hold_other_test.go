//go:build live && unix && !linux

package livecluster

// holdBack skips the test: only Linux lets it suspend a single thread of a server.
func (c *Cluster) holdBack(_, _ int) (release func()) {
	skipMissing(c.t, "holding back a replica needs Linux")
	return nil
}
