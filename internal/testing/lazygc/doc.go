// Package lazygc makes a test binary that imports it collect garbage less often, as the program
// does. Tests that check thousands of small captures retain little, and otherwise spend about a
// sixth of their time on collections. GOGC in the environment takes precedence.
package lazygc
