using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using ReadLevel = Ordo.Protocol.V1.ReadLevel;

namespace Ordo.Server.Features;

/// <summary>Decides which sequences a list contains.</summary>
internal static class SequenceSelection
{
    public static string? Validate(ListSequencesRequest request) =>
        request switch
        {
            { Deleted: true } when request.HasFormatted || request.UnusedFor is not null =>
                "A deleted name has no format and no last use. Omit formatted and unusedFor.",
            { UnusedFor: { } duration } when duration.ToMs() <= 0 => "Invalid unusedFor. Use a positive duration.",
            _ => null,
        };

    /// <summary>Makes sure that the state knows the last uses and the current time.</summary>
    /// <remarks>
    /// Ages are measured in cluster time, so that a member with a fast clock cannot make a sequence look unused.
    /// Deleted names need feature level 2 as well, because an older member would ignore the condition of their purge.
    /// </remarks>
    public static async ValueTask<OperationError?> PrepareAsync(ListSequencesRequest request, OperationCall call)
    {
        if (request is { UnusedFor: null, Deleted: false })
        {
            return null;
        }

        var read = await call.ReadAsync<long>(Permission.None, name: "", request.ReadLevel, ReadClusterTime);
        if (read.IsError)
        {
            return read.Error;
        }

        if (request is { UnusedFor: not null, After: "", ReadLevel: not ReadLevel.Local })
        {
            await call.Host.ClusterTime.RefreshAsync(read.Value);
        }

        return null;
    }

    public static IEnumerable<string> EnumerateNames(ListSequencesRequest request, IStateView state, string after) =>
        request.Deleted
            ? state.Sequences.EnumerateDeletedNames(after)
            : state.Sequences.EnumerateAfter(after).Select(row => row.Name);

    public static bool Matches(ListSequencesRequest request, Sequence sequence, IStateView state)
    {
        if (request.HasFormatted && request.Formatted != sequence.HasFormat)
        {
            return false;
        }

        // The last use can have been at the very end of its hour.
        var unusedSinceMs = state.Sequences.FindLastUseMs(sequence.Name) + TimeSpan.MillisecondsPerHour;
        return request.UnusedFor is null || state.ClusterTimeMs - unusedSinceMs >= request.UnusedFor.ToMs();
    }

    private static OperationResult<long> ReadClusterTime(IStateView state) =>
        state.ClusterFeatureLevel >= FeatureLevel.Second
            ? state.ClusterTimeMs
            : new OperationError(
                OrdoErrorCode.Rejected,
                $"Listing unused or deleted sequences requires feature level {FeatureLevel.Second}. Upgrade all "
                    + "members and standbys. Until then, delete or purge sequences by their names."
            );
}
