package service

import "regexp"

var (
	urlPassword = regexp.MustCompile(`(\w*://[^/\s:]*:)\S*@`)
	webPath     = regexp.MustCompile(`^https?://[^/\s:]*:\d+/`) // a port and a path, which may contain @
	secretFlag  = regexp.MustCompile(`(?i)(password|token|secret|key)$`)
	namedSecret = regexp.MustCompile(`(?i)((?:password|token|secret)=)('[^']*'|[^\s&"]+)`)
)

// redact masks passwords in URLs, and the values of parameters such as password=
// and token=.
func redact(text string) string {
	text = urlPassword.ReplaceAllStringFunc(text, func(url string) string {
		if start := webPath.FindString(url); start != "" {
			return start + redact(url[len(start):])
		}
		return urlPassword.ReplaceAllString(url, "${1}xxxxx@")
	})
	return namedSecret.ReplaceAllString(text, "${1}xxxxx")
}
