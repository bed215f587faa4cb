namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The keys and values in one node's memory.</summary>
internal sealed class KeyStore
{
    /// <summary>The limits apply to clients. Copies from other nodes are always stored.</summary>
    public const int MaxKeys = 100_000;
    public const int MaxCharacters = 64 * 1024 * 1024;

    private readonly Dictionary<string, string> _texts = [];
    private long _characterCount;

    public IEnumerable<string> Keys => _texts.Keys;

    public Entry Get(string key) => new(key, _texts.GetValueOrDefault(key));

    public void Set(Entry entry)
    {
        if (_texts.Remove(entry.Key, out var oldText))
        {
            _characterCount -= entry.Key.Length + oldText.Length;
        }

        if (entry.Text is not null)
        {
            _texts.Add(entry.Key, entry.Text);
            _characterCount += entry.Key.Length + entry.Text.Length;
        }
    }

    public Outcome Apply(Operation operation)
    {
        var exists = _texts.ContainsKey(operation.Key);
        var isFull = _texts.Count >= MaxKeys || _characterCount >= MaxCharacters;
        var outcome = operation.Kind switch
        {
            OperationKind.Get or OperationKind.Remove when !exists => Outcome.NotFound,
            OperationKind.Save when exists => Outcome.AlreadyExists,
            OperationKind.Save or OperationKind.Put when isFull => Outcome.NodeFull,
            _ => Outcome.Success,
        };
        if (outcome == Outcome.Success && operation.Kind != OperationKind.Get)
        {
            Set(new Entry(operation.Key, operation.Text));
        }

        return outcome;
    }
}
