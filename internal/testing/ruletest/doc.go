// Package ruletest runs rules on the cases in the testdata directory of their package.
package ruletest
