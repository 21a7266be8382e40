package main

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

// The same timeout as in etcd's own tests.
const patience = 5 * time.Minute

// verdict is written to verdict.json, because the checker prints its own findings to the output.
type verdict struct {
	// Outcome is passed, violated, or unknown if the checker timed out.
	Outcome  string `json:"outcome"`
	Reason   string `json:"reason"`
	Requests int    `json:"requests"`
	Failed   int    `json:"failed"`
	Events   int    `json:"events"`
}

// checkHistory checks the client histories against etcd's model. Linearizable requests must have a valid order. Watches and
// historical reads must match the requests that the members persisted.
func checkHistory(logger *zap.Logger, directory string, dataDirectories []string) error {
	clients, err := report.LoadClientReports(clientsIn(directory))
	if err != nil {
		return err
	}
	detail, err := report.LoadTrafficDetail(clientsIn(directory))
	if err != nil {
		return err
	}
	persisted, err := persistedRequests(logger, directory, dataDirectories)
	if err != nil {
		return err
	}
	if beginning, err := readRequests(filepath.Join(directory, "beginning.json")); err == nil {
		clients = append(clients, historyOf(beginning))
		persisted = slices.Concat(beginning, persisted)
	} else if !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if len(persisted) == 0 {
		return errors.New("no persisted requests: watches and reads of the past would pass unseen")
	}
	config := validate.Config{ExpectRevisionUnique: detail.ExpectUniqueRevision}
	result := validate.ValidateAndReturnVisualize(logger, config, clients, persisted, patience)
	if linearization := result.Linearization; linearization.Model.Step != nil && linearization.Status != validate.DeadlineExceeded {
		// LinearizationResult.Visualize skips failed results, which are the interesting ones.
		page := filepath.Join(directory, "history.html")
		if err := porcupine.VisualizePath(linearization.Model, linearization.Info, page); err != nil {
			return err
		}
	}
	written, err := json.Marshal(verdictOf(result, clients))
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(directory, "verdict.json"), written, 0o644)
}

func persistedRequests(logger *zap.Logger, directory string, dataDirectories []string) ([]model.EtcdRequest, error) {
	if dataDirectories != nil {
		return report.PersistedRequests(logger, dataDirectories)
	}
	return readRequests(filepath.Join(directory, "requests.json"))
}

func readRequests(path string) ([]model.EtcdRequest, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var requests []model.EtcdRequest
	for decoder := json.NewDecoder(file); ; {
		var request model.EtcdRequest
		if err := decoder.Decode(&request); errors.Is(err, io.EOF) {
			return requests, nil
		} else if err != nil {
			return nil, err
		}
		requests = append(requests, request)
	}
}

// historyOf returns the history of a client that made these requests before all other clients. etcd's model starts
// empty, so this brings it to the initial state of a restored cluster.
func historyOf(requests []model.EtcdRequest) report.ClientReport {
	look := model.EtcdRequest{Type: model.Range, Range: &model.RangeRequest{RangeOptions: model.RangeOptions{Start: "key"}}}
	var operations []porcupine.Operation
	for n, request := range slices.Concat([]model.EtcdRequest{look}, requests) {
		operations = append(operations, porcupine.Operation{Input: request, Call: int64(2*n + 1), Return: int64(2*n + 2)})
	}
	state := model.DeterministicModel(model.ModelKeys(operations)).Init().(model.EtcdState)
	for n := range operations {
		var response model.MaybeEtcdResponse
		state, response = state.Step(operations[n].Input.(model.EtcdRequest))
		operations[n].Output, operations[n].Metadata = response, response
	}
	return report.ClientReport{KeyValue: operations}
}

func verdictOf(result validate.RobustnessResult, clients []report.ClientReport) verdict {
	verdict := verdict{Outcome: "passed"}
	for _, client := range clients {
		verdict.Events += client.WatchEventCount()
		for _, operation := range client.KeyValue {
			verdict.Requests++
			if operation.Output.(model.MaybeEtcdResponse).Error != "" {
				verdict.Failed++
			}
		}
	}
	if err := result.Error(); err != nil {
		verdict.Outcome, verdict.Reason = "violated", err.Error()
	}
	switch result.Linearization.Status {
	case validate.Timeout, validate.DeadlineExceeded:
		verdict.Outcome = "unknown"
	}
	return verdict
}
