using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>
/// Creates HTTP callers that use a new idempotency key for each ID and retry with that key until they succeed.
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
                $"The request with key {key} timed out: {response?.Body ?? "no connection"}"
            );
            await retryTimer.WaitForNextTickAsync();
        }
    }
}
