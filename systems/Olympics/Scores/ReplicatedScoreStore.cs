using Ordo.Client;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// Stores the scores as replicated state in an Ordo cluster. Every server applies the cluster's log to its own copy of
/// the scores.
/// </summary>
internal sealed class ReplicatedScoreStore(IReplica<Scoreboard> board) : IScoreStore
{
    public ValueTask<IReadOnlyDictionary<string, ScoreCell>?> ReadRowAsync(string row) =>
        new(board.Read(state => state.Rows.GetValueOrDefault(row)));

    public Task WriteAsync(ScoreChange change) => board.SubmitAsync(change);

    public ValueTask<Scoreboard> ReadScoreboardAsync() => new(board.Read(state => state.Clone()));
}
