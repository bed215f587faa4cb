using Ordo.Primitives;

namespace Ordo.Chord.Simulator;

/// <summary>
/// The keys that clients ask for: a few at a time that all want, and many that are asked for now and then. A hot key is
/// replaced before its history grows too long to be checked.
/// </summary>
internal sealed class KeyPicker
{
    private const int HotKeyCount = 3;
    private const int ColdKeyCount = 400;
    private const int MaxOperationsPerKey = 250;
    private const int MaxUnknownOutcomesPerKey = 6;

    private readonly int[] _keyGenerations = new int[HotKeyCount + ColdKeyCount];
    private readonly Dictionary<string, (int OperationCount, int UnknownOutcomeCount)> _operationCountsByKey = [];

    /// <summary>A key for the next operation.</summary>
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

    /// <summary>An operation on a key has ended, or nobody waits for it any more.</summary>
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
