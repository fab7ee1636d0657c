package planner

import "restate-lint/internal/lists"

// includes reports whether the ascending list ids has all of part. An empty list means all ids.
func includes[ID ~uint32](ids, part []ID) bool {
	if len(ids) == 0 {
		return true
	}
	return len(part) > 0 && lists.All(part, func(id ID) bool { return lists.HasSorted(ids, id) })
}

// selects reports whether the ascending list ids has id. An empty list means all ids.
func selects[ID ~uint32](ids []ID, id ID) bool { return len(ids) == 0 || lists.HasSorted(ids, id) }
