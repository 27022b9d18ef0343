package payments

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// ServeHTTP makes f available to other processes. POST makes a charge, and GET returns
// [Fake.Charged].
func (f *Fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet {
		_ = json.NewEncoder(w).Encode(f.Charged()) // fails only if the caller has gone
		return
	}
	var c Charge
	if err := json.NewDecoder(r.Body).Decode(&c); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	} else if err := f.Charge(r.Context(), c); errors.Is(err, ErrDeclined) {
		http.Error(w, err.Error(), http.StatusPaymentRequired)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
	}
}

// At returns the provider that is served at url, or a new [Fake] if url is empty.
func At(url string) Provider {
	if url == "" {
		return &Fake{Latency: 300 * time.Millisecond}
	}
	return client(url)
}

type client string

func (u client) Charge(ctx context.Context, c Charge) error {
	body, _ := json.Marshal(c) // strings and integers always encode
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, string(u), bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusPaymentRequired:
		return ErrDeclined
	}
	return fmt.Errorf("payments: the provider responded with %s", response.Status)
}
