package serverconfig

import (
	"math"
	"strconv"

	"restate-lint/snapshots/text"
)

// quantityPattern matches a Kubernetes quantity, and captures its number with any exponent, and its
// suffix.
var quantityPattern = text.LazyRegexp(`^\+?((?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})(?:[eE][+-]?\d{1,2})?)` +
	`([numkMGTPE]|[KMGTPE]i)?$`)

// quantityFactors maps the suffixes of Kubernetes quantities to their factors.
var quantityFactors = map[string]float64{
	"n": 1e-9, "u": 1e-6, "m": 1e-3, "": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
	"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50, "Ei": 1 << 60,
}

// parseMemoryQuantity returns the bytes in a Kubernetes quantity, or 0 if it is invalid. The suffix
// m means thousandths: kube-apiserver 1.34.3 returns 0.4Gi as 429496729600m. A size that only
// ParseSize accepts, such as 512MB, is read as its author meant it.
func parseMemoryQuantity(written string) uint64 {
	parts := quantityPattern().FindStringSubmatch(written)
	if parts == nil {
		if bytes, ok := ParseSize(written); ok {
			return bytes
		}
		return 0
	}
	number, err := strconv.ParseFloat(parts[1], 64)
	if bytes := math.Round(number * quantityFactors[parts[2]]); err == nil && bytes < 1<<63 {
		return uint64(bytes)
	}
	return 0
}
