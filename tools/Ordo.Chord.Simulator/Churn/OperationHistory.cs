namespace Ordo.Chord.Simulator;

/// <summary>What all clients did, key by key.</summary>
internal sealed class OperationHistory
{
    private readonly Dictionary<string, List<KeyOperation>> _operationsByKey = [];

    /// <summary>All keys with their operations, in the order in which those began.</summary>
    public IReadOnlyDictionary<string, List<KeyOperation>> OperationsByKey => _operationsByKey;

    /// <summary>How many operations there were.</summary>
    public long OperationCount { get; private set; }

    /// <summary>Adds an operation that begins.</summary>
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
