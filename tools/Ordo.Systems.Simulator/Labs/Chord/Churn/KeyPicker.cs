using Ordo.Primitives;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>
/// Picks the key for a client's next operation, from a few heavily used keys and many rarely used ones. The
/// linearizability checker cannot handle long histories, so a new key replaces any key that has had too many
/// operations.
/// </summary>
internal sealed class KeyPicker
{
    private const int HotKeyCount = 3;
    private const int ColdKeyCount = 400;
    private const int MaxOperationsPerKey = 250;
    private const int MaxUnknownOutcomesPerKey = 6;

    private readonly int[] _keyGenerations = new int[HotKeyCount + ColdKeyCount];
    private readonly Dictionary<string, (int OperationCount, int UnknownOutcomeCount)> _operationCountsByKey = [];

    public string PickKey(SeededRandom random)
    {
        var index = random.NextBool(0.5) ? random.Next(HotKeyCount) : HotKeyCount + random.Next(ColdKeyCount);
        var key = GetKeyName(index);
        var (operations, unknownOutcomes) = _operationCountsByKey.GetValueOrDefault(key);
        if (operations >= MaxOperationsPerKey || unknownOutcomes >= MaxUnknownOutcomesPerKey)
        {
            _keyGenerations[index]++;
            key = GetKeyName(index);
        }

        _operationCountsByKey[key] = (
            _operationCountsByKey.GetValueOrDefault(key).OperationCount + 1,
            _operationCountsByKey.GetValueOrDefault(key).UnknownOutcomeCount
        );
        return key;
    }

    /// <summary>Counts a write with an unknown outcome. Call this when an operation completes or times out.</summary>
    public void CountWriteIfOutcomeUnknown(string key, KeyOperation operation)
    {
        if (!operation.IsOutcomeKnown && operation.IsWrite)
        {
            var (operations, unknownOutcomes) = _operationCountsByKey.GetValueOrDefault(key);
            _operationCountsByKey[key] = (operations, unknownOutcomes + 1);
        }
    }

    private string GetKeyName(int index) =>
        index < HotKeyCount ? $"hot {index}.{_keyGenerations[index]}" : $"cold {index}.{_keyGenerations[index]}";
}
