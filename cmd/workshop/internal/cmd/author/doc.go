// Package author implements the commands author and verify, which create and check the workshop's own exercises. Package
// selfcheck has the checks.
package author
