// These tests check whole plans against the invariants, and follow them with the rules. Beside the
// white-box tests of the planner, they would make Go compile diagnosis and all rules a second time.
package blackbox_test
