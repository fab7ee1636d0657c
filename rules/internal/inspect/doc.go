// Package inspect has the queries of a diagnosed capture that rules of several subjects share.
package inspect
