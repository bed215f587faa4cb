using Grpc.Core;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Waits for a ring to reach an expected state.</summary>
internal static class RingWait
{
    /// <summary>
    /// The maximum time to wait for a condition. A ring recovers within seconds, so this timeout expires only if the
    /// ring is stuck.
    /// </summary>
    public static readonly TimeSpan ConditionTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits until a condition holds. A failed call counts as the condition not holding yet.</summary>
    /// <param name="condition">The condition to poll.</param>
    /// <param name="failureMessage">Builds the message to report on timeout.</param>
    /// <returns>The time spent waiting.</returns>
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> condition, Func<string> failureMessage)
    {
        var start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync(failureMessage, () => EvaluateIgnoringRpcErrorsAsync(condition), ConditionTimeout);
        return TimeProvider.System.GetElapsedTime(start);
    }

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, Func{string})"/>
    public static Task<TimeSpan> UntilAsync(Func<bool> condition, string failureMessage) =>
        UntilAsync(() => Task.FromResult(condition()), () => failureMessage);

    /// <summary>Waits until a server that is starting responds.</summary>
    public static Task UntilPeerIsReachableAsync(DocumentProtocolClient client) =>
        UntilAsync(
            async () =>
            {
                await client.GetPeerTypeAsync(TestContext.Current.CancellationToken);
                return true;
            },
            () => "The peer did not respond."
        );

    private static async Task<bool> EvaluateIgnoringRpcErrorsAsync(Func<Task<bool>> condition)
    {
        try
        {
            return await condition();
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
