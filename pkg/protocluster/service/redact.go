package service

import "regexp"

var (
	urlPassword = regexp.MustCompile(`(://[^/\s:]*:)\S*@`)
	namedSecret = regexp.MustCompile(`(?i)((?:password|token|secret)=)('[^']*'|[^\s&"]+)`)
)

// redact masks passwords in URLs, and the values of parameters such as password=
// and token=.
func redact(text string) string {
	return namedSecret.ReplaceAllString(urlPassword.ReplaceAllString(text, "${1}xxxxx@"), "${1}xxxxx")
}
