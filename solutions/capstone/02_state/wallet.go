package boxoffice

// The Payments stage adds a type here that implements theater.WalletGrain.
