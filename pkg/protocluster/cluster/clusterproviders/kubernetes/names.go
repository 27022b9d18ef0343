package kubernetes

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

const (
	small  = "abcdefghijklmnopqrstuvwxyz0123456789"
	inKeys = small + "ABCDEFGHIJKLMNOPQRSTUVWXYZ-."
	// Maximum lengths of a DNS label and of a ConfigMap key.
	maxLabel, maxKey = 63, 253
)

// isLabel reports whether name is a valid DNS label.
func isLabel(name string) bool {
	return name != "" && len(name) <= maxLabel && strings.Trim(name, small+"-") == "" && strings.Trim(name, "-") == name
}

// mapNames returns the names of a cluster's ConfigMaps. If the cluster's name is not a
// valid label, it is sanitized and followed by a dot and a digest. Valid labels contain
// no dots, so names cannot collide.
func mapNames(cluster string) (view, join string) {
	if !isLabel(cluster) {
		plain := strings.Trim(strings.Map(func(r rune) rune {
			if strings.ContainsRune(small, r) {
				return r
			}
			return '-'
		}, strings.ToLower(cluster)), "-")
		cluster = strings.TrimRight("x"+plain[:min(len(plain), 40)], "-") + "." + digest(cluster)
	}
	return "protocluster-" + cluster + "-view", "protocluster-" + cluster + "-join"
}

// key escapes id for use as a ConfigMap key.
func key(id string) string {
	var b strings.Builder
	for i := range len(id) {
		if c := id[i]; strings.IndexByte(inKeys, c) >= 0 && (c != '.' || i > 0) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "_%02X", c)
		}
	}
	if b.Len() == 0 || b.Len() > maxKey {
		return "_" + digest(id)
	}
	return b.String()
}

func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:10])
}
