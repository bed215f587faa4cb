using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>Where a server reads and writes scores and medals. A row is one event or one team.</summary>
/// <remarks>A method that fails throws <see cref="RequestFailedException"/> or an <c>OrdoException</c>.</remarks>
internal interface IScoreStore
{
    /// <summary>Returns a row, or null if it was never written.</summary>
    ValueTask<IReadOnlyDictionary<string, ScoreCell>?> ReadRowAsync(string row);

    /// <summary>Applies a change, and completes once it is on disk.</summary>
    Task WriteAsync(ScoreChange change);

    /// <summary>Returns all rows and the latest change, for the scoreboard page.</summary>
    ValueTask<Scoreboard> ReadScoreboardAsync();
}
