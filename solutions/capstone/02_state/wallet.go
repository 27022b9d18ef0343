package boxoffice

// Stage 6.5 adds a type here that implements theater.WalletGrain.
