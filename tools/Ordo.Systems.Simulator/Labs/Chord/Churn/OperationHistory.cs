namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>The operations of all clients, grouped by key.</summary>
internal sealed class OperationHistory
{
    private readonly Dictionary<string, List<KeyOperation>> _operationsByKey = [];

    /// <summary>The operations on each key, ordered by start time.</summary>
    public IReadOnlyDictionary<string, List<KeyOperation>> OperationsByKey => _operationsByKey;

    public long OperationCount { get; private set; }

    /// <summary>Records an operation when it starts.</summary>
    public void Add(string key, KeyOperation operation)
    {
        if (!_operationsByKey.TryGetValue(key, out var operations))
        {
            _operationsByKey.Add(key, operations = []);
        }

        operations.Add(operation);
        OperationCount++;
    }
}
