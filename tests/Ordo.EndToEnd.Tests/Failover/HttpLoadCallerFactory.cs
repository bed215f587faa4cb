using System.Diagnostics;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>
/// Asks over HTTP, each time with a key of its own, and asks again with the same key until it has its id.
/// </summary>
internal static class HttpLoadCallerFactory
{
    public static LoadCaller Create(int callerIndex, IReadOnlyList<MemberHttpClient> members, string sequence) =>
        new(n => NextIdWithRetryAsync(callerIndex, $"{callerIndex}-{n}", members, sequence));

    private static async Task<(long Id, int Retries)> NextIdWithRetryAsync(
        int callerIndex,
        string key,
        IReadOnlyList<MemberHttpClient> members,
        string sequence
    )
    {
        using var retryTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        var startedAt = Stopwatch.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            var response = await members[(callerIndex + attempt) % members.Count].TryNextIdsAsync(sequence, key);
            if (response is { IsRetryable: false })
            {
                return (response.FirstIssuedId, attempt);
            }

            Assert.True(
                Stopwatch.GetElapsedTime(startedAt) < Eventually.DefaultTimeout,
                $"Key {key} got no id: {response?.Body ?? "no connection"}"
            );
            await retryTimer.WaitForNextTickAsync();
        }
    }
}
