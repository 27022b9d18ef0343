package consul

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"
)

// plain lists the characters that Consul 1.21.5 accepts in a key in a request path. A
// cluster's keys can contain others. That version still accepts such keys in transactions
// and returns them in prefix listings. The provider uses those workarounds instead of
// renaming the keys, so members of all versions share the same data.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789,_./-?&="

// invalidName is part of Consul's error for a key with other characters.
const invalidName = "invalid key name"

// refusesName reports whether err means that Consul rejected a key name.
func refusesName(err error) bool {
	status, ok := errors.AsType[api.StatusError](err)
	return ok && (status.Code == http.StatusInternalServerError || status.Code == http.StatusBadRequest) &&
		strings.Contains(status.Body, invalidName)
}

// safePrefix returns the longest prefix of key that every Consul version accepts in a
// path.
func safePrefix(key string) string {
	if i := strings.Index(key, ".."); i >= 0 {
		key = key[:i]
	}
	return key[:len(key)-len(strings.TrimLeft(key, plain))]
}

// list returns the cluster's keys.
func (s *store) list(query *api.QueryOptions) (api.KVPairs, *api.QueryMeta, error) {
	if !s.strictNames.Load() {
		pairs, meta, err := s.KV().List(s.folder, query)
		if !refusesName(err) {
			return pairs, meta, err
		}
		s.strictNames.Store(true)
	}
	pairs, meta, err := s.KV().List(safePrefix(s.folder), query)
	return slices.DeleteFunc(pairs, func(p *api.KVPair) bool { return p != nil && !strings.HasPrefix(p.Key, s.folder) }), meta, err
}

// get reads a key that is not held by a session. If the key does not exist, it returns
// nil or a pair with a zero index.
func (s *store) get(key string, query *api.QueryOptions) (*api.KVPair, error) {
	if !s.strictNames.Load() {
		pair, meta, err := s.KV().Get(key, query)
		if err == nil {
			err = checkIndexes(meta)
		}
		return pair, err
	}
	// Without read permission, a get operation just finds nothing. Adding a check makes
	// Consul report the permission error.
	get := &api.KVTxnOp{Verb: api.KVGet, Key: key, Namespace: s.namespace, Partition: s.partition}
	check := *get
	check.Verb = api.KVCheckSession
	_, done, _, err := s.Txn().Txn(api.TxnOps{{KV: get}, {KV: &check}}, query)
	switch {
	case err != nil:
		return nil, err
	case len(done.Errors) > 0 && done.Errors[0] != nil:
		if what := done.Errors[0].What; !strings.Contains(what, "doesn't exist") {
			return nil, api.StatusError{Code: http.StatusConflict, Body: what}
		}
		return new(api.KVPair), nil
	case len(done.Results) == 2 && done.Results[0] != nil && done.Results[0].KV != nil && done.Results[0].KV.ModifyIndex > 0:
		return done.Results[0].KV, nil
	}
	return nil, errUnexpectedResponse
}

// lock acquires and writes a key. It returns false if another session holds the key.
func (s *store) lock(ctx context.Context, pair *api.KVPair) (got bool, err error) {
	got, _, err = s.KV().Acquire(pair, new(api.WriteOptions).WithContext(ctx))
	if !refusesName(err) {
		return got, err
	}
	_, err = s.transact(ctx, api.KVTxnOp{Verb: api.KVLock, Key: pair.Key, Value: pair.Value, Session: pair.Session})
	if err != nil && (strings.Contains(err.Error(), "lock is already held") || strings.Contains(err.Error(), "lock delay")) {
		return false, nil
	}
	return err == nil, err
}
