// These tests assess real captures, and check the steps that the planner derives from the status.
// Beside the white-box tests of package health, they would make Go compile the planner a second time.
package blackbox_test
