package consultest_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

// The fake is an HTTP handler. A test can seed its data and inject failures.
func ExampleServer() {
	server := consultest.NewServer()
	server.SetValue("greeting", []byte("hello"))
	server.FailNext(1)
	for range 2 {
		response := httptest.NewRecorder()
		server.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/v1/kv/greeting", nil))
		fmt.Println(response.Code)
	}
	// Output:
	// 500
	// 200
}
