namespace Ordo.Benchmarks.Comparison;

/// <summary>Spreads requests over several sequences at random, and checks the IDs of each sequence.</summary>
internal sealed class IdsBySequence(int sequences, Execute client)
{
    private readonly string[] _names = [.. GetNames(sequences)];
    private readonly List<long>[] _ids = [.. Enumerable.Range(0, sequences).Select(_ => new List<long>())];

    public static IEnumerable<string> GetNames(int sequences) =>
        Enumerable.Range(0, sequences).Select(index => $"ids-{index}");

    /// <summary>Requests one ID. Returns null, because the IDs of different sequences do not form one series.</summary>
    public async ValueTask<long?> RequestAsync()
    {
        var index = Random.Shared.Next(sequences);
        var id = await client(_names[index]);
        lock (_ids[index])
        {
            _ids[index].Add(id!.Value);
        }

        return null;
    }

    /// <summary>Describes the first sequence with a missing or duplicate ID. All requests must have ended.</summary>
    public string? FindViolation() =>
        _names
            .Where((_, index) => _ids[index].Order().Where((id, position) => id != position + 1).Any())
            .Select(name => $"the IDs of '{name}' are not consecutive")
            .FirstOrDefault();
}
