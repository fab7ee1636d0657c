// Package testincident loads the server logs of recorded incidents, and compares the timeline
// reconstructed from them with the outages that clients observed. Only tests may import it.
package testincident
