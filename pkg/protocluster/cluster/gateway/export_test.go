package gateway

import "net/http"

// KeptBytes returns the size of the large requests that h keeps for Grain-Resume.
func KeptBytes(h http.Handler) int64 { return h.(*handler).gateway.kept.bytes.Load() }

const TimeoutAdvice = timeoutAdvice
