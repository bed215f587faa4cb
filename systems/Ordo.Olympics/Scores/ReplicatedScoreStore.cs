using Ordo.Client;

namespace Ordo.Olympics.Scores;

/// <summary>
/// Stores the scores as replicated state in an Ordo cluster. Every server applies the cluster's log to its own copy of
/// the scores.
/// </summary>
/// <param name="pullInterval">How long reads are served from a cache, or null to disable the cache.</param>
internal sealed class ReplicatedScoreStore(IReplica<Scoreboard> board, TimeSpan? pullInterval, TimeProvider time)
    : IScoreStore
{
    private volatile CachedRows? _cache;

    public ValueTask<IReadOnlyDictionary<string, ScoreCell>?> ReadRowAsync(string row)
    {
        if (pullInterval is null)
        {
            return new(board.Read(state => state.Rows.GetValueOrDefault(row)));
        }

        var cache = _cache;
        if (cache is null || time.GetElapsedTime(cache.CreatedAt) >= pullInterval)
        {
            cache = new CachedRows(board.Read(state => state.Rows.ToDictionary()), time.GetTimestamp());
            _cache = cache;
        }

        return new(cache.Rows.GetValueOrDefault(row));
    }

    public async Task WriteAsync(ScoreChange change)
    {
        await board.SubmitAsync(change);
        // Clear the cache, so that a client that reads from this front end sees its own write.
        _cache = null;
    }

    public ValueTask<Scoreboard> ReadScoreboardAsync() => new(board.Read(state => state.Clone()));

    private sealed record CachedRows(Dictionary<string, IReadOnlyDictionary<string, ScoreCell>> Rows, long CreatedAt);
}
