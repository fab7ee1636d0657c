package remedies

import (
	"strconv"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// NewMetadataAddresses returns sentences with the value of metadata-client.addresses that lists the
// given registered servers. The value suits both a file and an environment variable, and has no spaces,
// so that no line break splits it. The result is nil if the address of a server is unknown or odd.
func NewMetadataAddresses(nodes *snapshots.NodesConfiguration, servers []cluster.NodeID) message.Message {
	var quoted []string
	hasIP := false
	for _, id := range servers {
		written := nodes.Get(id).Address
		address, ok := cluster.ParseEndpoint(written)
		if !ok || written.String() != string(written) {
			return nil
		}
		quoted, hasIP = append(quoted, strconv.Quote(string(written))), hasIP || address.IP.IsValid()
	}
	text := message.New("Paste {} as the whole list.", "["+strings.Join(quoted, ",")+"]")
	if hasIP {
		text = text.Append(message.New("IP addresses can change: once no more nodes have to drop the role, " +
			"restore stable names that lead only to these servers."))
	}
	return text
}
