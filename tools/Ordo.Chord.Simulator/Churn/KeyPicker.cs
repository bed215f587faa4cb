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

    private readonly int[] _generations = new int[HotKeyCount + ColdKeyCount];
    private readonly Dictionary<string, (int Operations, int UnknownOutcomes)> _counts = [];

    /// <summary>A key for the next operation.</summary>
    public string PickKey(SeededRandom random)
    {
        var index = random.NextBool(0.5) ? random.Next(HotKeyCount) : HotKeyCount + random.Next(ColdKeyCount);
        var key = GetKeyName(index);
        var (operations, unknownOutcomes) = _counts.GetValueOrDefault(key);
        if (operations >= MaxOperationsPerKey || unknownOutcomes >= MaxUnknownOutcomesPerKey)
        {
            _generations[index]++;
            key = GetKeyName(index);
        }

        _counts[key] = (_counts.GetValueOrDefault(key).Operations + 1, _counts.GetValueOrDefault(key).UnknownOutcomes);
        return key;
    }

    /// <summary>An operation on a key has ended, or nobody waits for it any more.</summary>
    public void RecordOutcome(string key, KeyOperation operation)
    {
        if (!operation.IsOutcomeKnown && operation.IsWrite)
        {
            var (operations, unknownOutcomes) = _counts.GetValueOrDefault(key);
            _counts[key] = (operations, unknownOutcomes + 1);
        }
    }

    private string GetKeyName(int index) =>
        index < HotKeyCount ? $"hot {index}.{_generations[index]}" : $"cold {index}.{_generations[index]}";
}
