// These tests reach the readers of package snapshots through evidence and load. Beside the white-box
// tests of snapshots, they would make Go compile those packages a second time.
package blackbox_test
