using Ordo.Client;

namespace Ordo.Olympics.Scores;

/// <summary>The store of <c>--store replicated</c>: every server applies the cluster's log to its own copy.</summary>
/// <param name="pullEvery">How long reads are served from a cache. With null they see each applied change.</param>
internal sealed class ReplicatedStore(IReplica<Scoreboard> board, TimeSpan? pullEvery, TimeProvider time) : IScoreStore
{
    private volatile Cache? _cache;

    public ValueTask<IReadOnlyDictionary<string, Mark>?> ReadAsync(string row)
    {
        if (pullEvery is null)
        {
            return new(board.Read(state => state.Rows.GetValueOrDefault(row)));
        }

        var cache = _cache;
        if (cache is null || time.GetElapsedTime(cache.CreatedAt) >= pullEvery)
        {
            cache = new Cache(board.Read(state => state.Rows.ToDictionary()), time.GetTimestamp());
            _cache = cache;
        }

        return new(cache.Rows.GetValueOrDefault(row));
    }

    public async Task WriteAsync(Change change)
    {
        await board.SubmitAsync(change);
        _cache = null; // A client sees its own writes at the same front end.
    }

    public ValueTask<Scoreboard> ReadBoardAsync() => new(board.Read(state => state.Copy()));

    private sealed record Cache(Dictionary<string, IReadOnlyDictionary<string, Mark>> Rows, long CreatedAt);
}
