package consul

// Proxy selects the proxy for a request to Consul.
var Proxy = proxy
