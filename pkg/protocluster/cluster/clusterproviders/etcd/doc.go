// Package etcd is a cluster provider that stores the membership view in etcd. It
// implements [cluster.ViewStore], so it supports strict kinds.
//
// The members detect failures themselves, and need etcd only to change the view. If etcd
// is unreachable, existing members keep serving for more than a minute, and indefinitely
// as long as one of them can reach it. Requests avoid any etcd server that has no leader.
//
// [New] takes the endpoints, credentials and TLS settings from its options or from the
// same environment variables as etcdctl.
//
// # API usage
//
//	read      a linearizable range over the keys that start with P
//	watch     a watch on those keys, from the revision of that range
//	write     a transaction that puts Pview if its mod_revision matches
//	announce  Pjoin/<id>, under a 20-second lease that is renewed every 5 seconds
//	withdraw  revocation of that lease
//
// P is <prefix>/<cluster name>/, with the name URL-escaped. The provider works with etcd
// 3.4 and later. It writes nothing while membership is stable. The view is stored as
// JSON:
//
//	etcdctl get protocluster/shop/view --print-value-only
//
// The library limits a view to 1 MiB, which is less than the 1.5 MiB that etcd
// accepts by default. Each member lists its kinds in the view, so
// they determine how many members fit. See "Size of the view" in docs/reference/limits.md.
//
// # Access control
//
// If authentication is enabled, a member of the cluster "shop" needs a role with this
// permission:
//
//	etcdctl role grant-permission shop --prefix readwrite protocluster/shop/
//
// A client needs only read permission. Anyone who can write the view controls the
// cluster.
//
// The provider logs in again after a failed request, so a password in
// [Config.PasswordFile] can be rotated without a restart. If the servers authenticate
// client certificates, the certificate's common name identifies the node, and no username
// is needed.
//
// # Guarantees
//
// The provider meets the contract of [cluster.Store] as long as the etcd servers are
// consistent. An abandoned join request expires after 15 to 20 seconds, or later if a
// leader change resets its lease.
//
// Versions are not unique across a loss of data or a restore. Revisions then resume from
// an earlier value, so a write that spans the event may succeed against a different
// record. When you restore a snapshot with etcdutl, pass --bump-revision and
// --mark-compacted.
//
// # Goroutines
//
// Announce starts a goroutine that renews the lease until Withdraw or Close. The official
// etcd client runs its own goroutines until Close.
//
// # Errors
//
// Every error includes the endpoints, and a [*PermissionError] names the missing
// permission. A background operation logs a warning when it starts failing, and another
// message when it recovers.
package etcd
