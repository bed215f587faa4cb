using System.Diagnostics;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>
/// Whether a member takes requests, for every face: it knows a leader and passes a barrier within an election time-out.
/// </summary>
internal static class Readiness
{
    public const string NoFirstAdmin = "The first admin of this cluster has not been created yet. Retry in a moment.";

    private static readonly TimeSpan Tick = TimeSpan.FromMicroseconds(1); // A member measures deadlines in whole microseconds.

    /// <summary>Returns null if a barrier passes and the first admin exists, or else the reason why not.</summary>
    public static async Task<string?> ReasonNotReadyAsync(MemberHost host)
    {
        var (limit, asked) = (host.ElectionTimeout, Stopwatch.GetTimestamp());
        var barrier = await host.ReadAsync(_ => true, local: false, limit);
        if (barrier.Failure is not { } failure)
        {
            return host.FirstAdminCreated.IsCompleted ? null : NoFirstAdmin;
        }

        return Stopwatch.GetElapsedTime(asked) + Tick < limit ? failure.Reason : NoMajority(limit, host.LastRefusal);
    }

    private static string NoMajority(TimeSpan limit, string? refusal) =>
        $"No majority of the members answered this one within {limit.TotalMilliseconds} ms, so it cannot serve. /v1/cluster shows which members it hears of."
        + (refusal is null ? "" : $" {refusal}");
}
