# Benchmarks and measurements. Run them on an otherwise idle machine.

# BENCH is a regular expression that selects benchmarks.
BENCH ?=
BENCHTIME ?= 1s
ROUNDS ?= 5
PKG ?= ./pkg/...
COUNT ?= 1
KILLS ?= 15

.PHONY: $(BIN)/benchmarks
$(BIN)/benchmarks:
	$(GO) build -C benchmarks -o $(ABS_BIN)/benchmarks .

.PHONY: bench bench-quick bench-go bench-compare
bench: $(BIN)/benchmarks ## Compare with protoactor-go and update docs/benchmarks.md (over 1 h)
	$(BIN)/benchmarks -rounds=$(ROUNDS) -run='$(BENCH)' -write=docs/benchmarks.md
	$(GO) test -C benchmarks ./internal/report -run=TestSummary_IsCurrent -update
bench-quick: $(BIN)/benchmarks ## Run each workload briefly and check that no message is lost
	$(GO) test -C benchmarks -count=1 ./...
	$(BIN)/benchmarks -quick -run='$(BENCH)'
bench-go: ## Run the Go benchmarks in PKG and keep the last two results
	@mkdir -p $(BIN); [ ! -f $(BIN)/bench-new.txt ] || mv $(BIN)/bench-new.txt $(BIN)/bench-old.txt
	@$(GO) test -vet=off -run='^$$' -bench='$(or $(BENCH),.)' -benchmem -benchtime=$(BENCHTIME) -count=$(COUNT) $(PKG) >$(BIN)/bench-new.txt; \
		status=$$?; cat $(BIN)/bench-new.txt; exit $$status

# By default, compare the workloads that most changes affect, for enough rounds to be significant.
COMPARED := ^(local/(tell|ask)/1to1|remote/ask/64|cluster/(activate|request/half/64))$$

bench-compare: ## Compare performance with commit OLD (5 min), or the last two bench-go results
ifdef OLD
	@GO=$(GO) tools/scripts/bench-compare.sh '$(OLD)' $(ABS_BIN) \
		-rounds $(if $(filter file,$(origin ROUNDS)),8,$(ROUNDS)) -run '$(or $(BENCH),$(COMPARED))'
else
	$(GO) tool -C benchmarks benchstat $(ABS_BIN)/bench-old.txt $(ABS_BIN)/bench-new.txt
endif

.PHONY: measure measure-state
measure: $(CONSUL) ## Measure failover with KILLS kills and update docs/measured.md (10 min)
	MEASURED="$(CURDIR)/docs/measured.md" KILLS=$(KILLS) \
		$(GO) test -v -count=1 -tags=integration -timeout=0 -run='^TestMeasure$$' $(PROCESSES)
measure-state: $(CONSUL) ## Measure reminder delay while a member is killed (4 min)
	$(GO) test -v -count=1 -tags=integration -timeout=0 -run='^TestMeasureReminders$$' $(PROCESSES)
