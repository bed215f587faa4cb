using Ordo.Client;

namespace Ordo.Olympics.Scores;

/// <summary>
/// The rows that a server shows: each change as soon as it has it, or all of them now and then (specs/s10 §11).
/// </summary>
/// <param name="pullEvery">How old they may be; null for push.</param>
internal sealed class Copy(IReplica<Scoreboard> board, TimeSpan? pullEvery, TimeProvider time)
{
    private volatile Pulled _pulled = new([], 0);

    public IReadOnlyDictionary<string, Mark>? Row(string name)
    {
        if (pullEvery is null)
        {
            return board.Read(state => state.Rows.GetValueOrDefault(name));
        }

        var pulled = _pulled;
        if (pulled.At == 0 || time.GetElapsedTime(pulled.At) >= pullEvery)
        {
            _pulled = pulled = new Pulled(board.Read(state => state.Rows.ToDictionary()), time.GetTimestamp());
        }

        return pulled.Rows.GetValueOrDefault(name);
    }

    /// <summary>Whoever changes something here sees it here.</summary>
    public void Refresh() => _pulled = new([], 0);

    private sealed record Pulled(Dictionary<string, IReadOnlyDictionary<string, Mark>> Rows, long At);
}
