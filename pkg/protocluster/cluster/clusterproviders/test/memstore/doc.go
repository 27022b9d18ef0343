// Package memstore is an in-memory view store with fault injection. It stands in for
// Consul, etcd or Kubernetes in tests, and meets the contract of [cluster.Store].
//
// A test can make the store stall, respond slowly, deliver notifications late, or fail
// before or after applying a write, either for one node or for all of them. It can also
// erase, roll back or overwrite the data. A fault is in effect when its method returns,
// and the errors that it causes are marked as injected.
//
// The package starts no long-lived goroutines. Create a [Store] inside the synctest
// bubble that uses it.
package memstore
