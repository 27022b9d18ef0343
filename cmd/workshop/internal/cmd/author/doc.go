// Package author implements the commands author and verify, which create and check the workshop's own exercises. Package
// selfcheck has the checks. Only the program in cmd/workshop/author imports it.
package author
