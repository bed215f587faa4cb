using System.Diagnostics;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>
/// Whether a member takes requests, for every face: it knows a leader and passes a barrier within an election time-out.
/// </summary>
internal static class ReadinessCheck
{
    public const string NoFirstAdminMessage =
        "The first admin of this cluster has not been created yet. Retry in a moment.";

    private static readonly TimeSpan ClockResolution = TimeSpan.FromMicroseconds(1); // A member measures deadlines in whole microseconds.

    /// <summary>Returns null if a barrier passes and the first admin exists, or else the reason why not.</summary>
    public static async Task<string?> GetNotReadyReasonAsync(MemberHost host)
    {
        var (timeout, startedAt) = (host.ElectionTimeoutMax, Stopwatch.GetTimestamp());
        var barrier = await host.ReadAsync(_ => true, local: false, timeout);
        if (barrier.Failure is not { } failure)
        {
            return host.FirstAdminCreatedTask.IsCompleted ? null : NoFirstAdminMessage;
        }

        return Stopwatch.GetElapsedTime(startedAt) + ClockResolution < timeout
            ? failure.Reason
            : FormatNoQuorumMessage(timeout, host.PeerRejectionReason);
    }

    private static string FormatNoQuorumMessage(TimeSpan timeout, string? rejection) =>
        $"No majority of the members answered this one within {timeout.TotalMilliseconds} ms, so it cannot serve. /v1/cluster shows which members it hears of."
        + (rejection is null ? "" : $" {rejection}");
}
