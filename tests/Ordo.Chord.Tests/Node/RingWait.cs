using Grpc.Core;
using Ordo.Chord.Legacy;

namespace Ordo.Chord.Tests.Node;

/// <summary>Waits for a ring to be as it should be.</summary>
internal static class RingWait
{
    /// <summary>A ring heals within seconds; only one that never does meets this, on whatever machine.</summary>
    public static readonly TimeSpan ConditionTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits until a condition holds; a call that does not end well means that it does not hold yet.</summary>
    /// <param name="condition">What must come true.</param>
    /// <param name="failureMessage">What is to be said when it does not.</param>
    /// <returns>How long that took.</returns>
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> condition, Func<string> failureMessage)
    {
        var start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync(failureMessage, () => EvaluateIgnoringRpcErrorsAsync(condition), ConditionTimeout);
        return TimeProvider.System.GetElapsedTime(start);
    }

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, Func{string})"/>
    public static Task<TimeSpan> UntilAsync(Func<bool> condition, string failureMessage) =>
        UntilAsync(() => Task.FromResult(condition()), () => failureMessage);

    /// <summary>Waits until somebody who is about to begin answers.</summary>
    public static Task UntilPeerIsReachableAsync(LegacyProtocolClient client) =>
        UntilAsync(
            async () =>
            {
                await client.GetPeerTypeAsync(TestContext.Current.CancellationToken);
                return true;
            },
            () => "Nobody answers."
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
