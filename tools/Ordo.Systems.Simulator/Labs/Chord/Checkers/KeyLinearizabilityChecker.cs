using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Churn;

namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>
/// Checks that the operations on each key are linearizable (Herlihy and Wing, 1990). It uses the search of Wing and
/// Gong (1993) with Lowe's memoization. An operation with an unknown outcome may take effect at any time after it
/// starts, or never.
/// </summary>
internal static class KeyLinearizabilityChecker
{
    /// <summary>
    /// The maximum number of search steps for one key. If the search needs more, its result is inconclusive.
    /// </summary>
    private const int MaxSearchSteps = 4_000_000;

    /// <summary>Throws if the history of any key is not linearizable.</summary>
    /// <returns>The number of keys whose search reached the step limit.</returns>
    public static int CheckAndCountInconclusiveKeys(OperationHistory history)
    {
        var inconclusiveCount = 0;
        foreach (var (key, operations) in history.OperationsByKey)
        {
            switch (new LinearizationSearch(operations).Run())
            {
                case null:
                    inconclusiveCount++;
                    break;
                case false:
                    throw new InvariantViolationException(
                        nameof(KeyLinearizabilityChecker),
                        $"the history of '{key}' is not linearizable:\n  {string.Join("\n  ", operations)}"
                    );
            }
        }

        return inconclusiveCount;
    }

    /// <summary>
    /// Returns whether one key's history is linearizable, or null if the search reached the step limit.
    /// </summary>
    public static bool? IsLinearizable(IReadOnlyList<KeyOperation> operations) =>
        new LinearizationSearch(operations).Run();

    /// <summary>
    /// Computes a key's value after an operation. Returns false if the client's result is impossible for a key with the
    /// value <paramref name="before"/>.
    /// </summary>
    private static bool TryApplyOperation(KeyOperation operation, string? before, out string? after)
    {
        after = before;
        var isOutcomeKnown = operation.IsOutcomeKnown;
        switch (operation.Kind)
        {
            case OperationKind.Put:
                after = operation.ValueToWrite;
                return true;
            case OperationKind.PutIfAbsent:
                after = before ?? operation.ValueToWrite;
                return !isOutcomeKnown || operation.Outcome == OutcomeKind.Success == before is null;
            case OperationKind.Remove:
                after = null;
                return !isOutcomeKnown || operation.Outcome == OutcomeKind.Success == before is not null;
            case OperationKind.Get:
                return operation.ReturnedValue == before;
            default:
                return operation.Outcome == OutcomeKind.Success == before is not null;
        }
    }

    private sealed class LinearizationSearch
    {
        private readonly List<KeyOperation> _operations;
        private readonly bool[] _isLinearized;
        private readonly HashSet<(ulong, ulong, string?)> _visitedStates = [];
        private readonly ulong[] _operationHashes;
        private int _remainingOperationCount;
        private int _searchStepCount;
        private (ulong A, ulong B) _linearizedSetHash;

        public LinearizationSearch(IReadOnlyList<KeyOperation> operations)
        {
            // Rejected operations have no effect, and unanswered reads do not constrain the order.
            _operations =
            [
                .. operations
                    .Where(operation =>
                        operation.IsOutcomeKnown ? operation.Outcome != OutcomeKind.Rejected : operation.IsWrite
                    )
                    .OrderBy(operation => operation.StartedAt.Microseconds),
            ];
            _isLinearized = new bool[_operations.Count];
            var random = new SeededRandom(1);
            _operationHashes = new ulong[_operations.Count * 2];
            for (var i = 0; i < _operationHashes.Length; i++)
            {
                _operationHashes[i] = random.NextUInt64();
            }

            _remainingOperationCount = _operations.Count(operation => operation.IsOutcomeKnown);
        }

        public bool? Run()
        {
            var found = SearchFrom(0, null);
            return _searchStepCount > MaxSearchSteps ? null : found;
        }

        /// <summary>
        /// Returns whether the remaining operations can be linearized, given the key's current value. All operations
        /// before <paramref name="first"/> are already linearized.
        /// </summary>
        private bool SearchFrom(int first, string? text)
        {
            if (_remainingOperationCount == 0)
            {
                return true;
            }

            if (
                ++_searchStepCount > MaxSearchSteps
                || !_visitedStates.Add((_linearizedSetHash.A, _linearizedSetHash.B, text))
            )
            {
                return false;
            }

            while (_isLinearized[first])
            {
                first++;
            }

            var earliestEnd = Instant.DistantFuture;
            for (var i = first; i < _operations.Count && _operations[i].StartedAt <= earliestEnd; i++)
            {
                if (!_isLinearized[i])
                {
                    earliestEnd = Instant.Min(
                        earliestEnd,
                        _operations[i].IsOutcomeKnown ? _operations[i].CompletedAt : Instant.DistantFuture
                    );
                }
            }

            for (var i = first; i < _operations.Count && _operations[i].StartedAt <= earliestEnd; i++)
            {
                if (
                    !_isLinearized[i]
                    && TryApplyOperation(_operations[i], text, out var after)
                    && TryLinearizeNext(i, first, after)
                )
                {
                    return true;
                }
            }

            return false;
        }

        private bool TryLinearizeNext(int i, int first, string? after)
        {
            SetLinearized(i, isLinearized: true);
            var found = SearchFrom(first, after);
            SetLinearized(i, isLinearized: false);
            return found;
        }

        private void SetLinearized(int i, bool isLinearized)
        {
            _isLinearized[i] = isLinearized;
            _linearizedSetHash = (
                _linearizedSetHash.A ^ _operationHashes[2 * i],
                _linearizedSetHash.B ^ _operationHashes[(2 * i) + 1]
            );
            _remainingOperationCount -= _operations[i].IsOutcomeKnown ? (isLinearized ? 1 : -1) : 0;
        }
    }
}
