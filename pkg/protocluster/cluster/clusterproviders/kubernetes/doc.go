// Package kubernetes is a cluster provider that stores the membership view in the
// Kubernetes API server. It implements [cluster.ViewStore], so it supports strict kinds
// with nothing else to install.
//
// Pod status never affects membership. The members detect failures themselves, and need
// the API server only to change the view. If it is unreachable, existing members keep
// serving for more than a minute, and indefinitely as long as one of them can reach it. A
// pod that reuses another pod's name or address is a new member.
//
// In a pod, [New] needs no options. The repository's deploy directory has example
// manifests.
//
// # Stored objects
//
// The provider creates two ConfigMaps on demand in the pod's namespace:
//
//	protocluster-<cluster>-view  the view as JSON, versioned by resourceVersion
//	protocluster-<cluster>-join  one entry for each node that is waiting to join
//
// It writes nothing while membership is stable. To print the view, run:
//
//	kubectl get configmap protocluster-shop-view -o jsonpath='{.data.view}'
//
// A ConfigMap holds 1 MiB. Each member lists its kinds in the view, so
// they determine how many members fit. See "Size of the view" in docs/reference/limits.md.
//
// A custom resource would have to be installed by a cluster administrator. A Lease holds
// only a third as much data, and access to Leases whose names are not known in advance
// would include other programs' leader elections.
//
// # Access control
//
// The service account of a member of the cluster "shop" needs a role with one rule:
//
//	apiGroups: [""]
//	resources: [configmaps]
//	resourceNames: [protocluster-shop-view, protocluster-shop-join]
//	verbs: [get, watch, create, patch]
//
// A client needs only get and watch. Anyone who can patch the view controls the cluster.
//
// # API usage
//
//	read      GET of both ConfigMaps, bypassing the API server's cache
//	watch     GET configmaps?watch&fieldSelector=metadata.name=…, for each ConfigMap
//	write     PATCH, conditional on the resourceVersion
//	announce  PATCH of one entry, every 5 seconds until the node is a member
//	create    PATCH with server-side apply, which RBAC can restrict by name
//
// The provider works with Kubernetes 1.22 and later. It uses net/http directly, because
// the official client would add 39 modules for these five requests. After status 429 or a
// Retry-After header, the node pauses all its requests for the given time, up to 30
// seconds.
//
// # Guarantees
//
// The provider meets the contract of [cluster.Store] as long as the API server is
// consistent. An abandoned join request expires after 15 to 20 seconds, as measured by
// each reader's clock, and a member then deletes it.
//
// Versions are not unique across a restore of the etcd behind Kubernetes, unless the
// restore bumps its revision.
//
// # Goroutines
//
// Announce starts a goroutine that renews the join request until Withdraw or Close. Wait
// runs two goroutines for the duration of the call. Idle HTTP connections, with two
// goroutines each, stay open until Close.
//
// # Errors
//
// Every error includes the API server's address, and a [*PermissionError] names the
// missing rule. A background operation logs a warning when it starts failing, and another
// message when it recovers.
package kubernetes
