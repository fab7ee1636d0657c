package lists

import (
	"slices"
	"testing"
)

func TestWithout_ShortAndLongLists(t *testing.T) {
	for _, length := range []int{4, 1000} {
		var all, even, odd []int
		for n := length; n > 0; n -= 2 {
			all, even, odd = append(all, n, n-1), append(even, n), append(odd, n-1)
		}
		if got := Without(all, even); !slices.Equal(got, odd) {
			t.Errorf("Without(%d numbers, the even ones) = %v, want the odd ones in their order", length, got)
		}
		if !Equal(all, all) || !Equal(all, slices.Clone(all)) || Equal(all, all[:2]) || Equal(even, odd) {
			t.Errorf("Equal differs from slices.Equal for %d numbers", length)
		}
	}
}
