using System.Collections.Immutable;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Olympics.Core;

/// <summary>
/// The state of the raffle, a prize draw among client requests. The front ends agree on the order of all requests, and
/// every 100th request enters the draw.
/// </summary>
/// <param name="RequestCount">The number of requests so far.</param>
/// <param name="Entries">Every 100th request, except for those that were already in a draw.</param>
/// <param name="RecentSenders">The front ends that received the latest requests, oldest first.</param>
internal sealed record Raffle(
    long RequestCount,
    ImmutableList<LamportTimestamp> Entries,
    IReadOnlyList<int> RecentSenders
)
{
    private const int RequestsPerEntry = 100;

    // Limits memory use if no draws take place. At full load, about 2,000 entries accumulate between two draws.
    private const int MaxEntries = 10_000;
    private const int MaxRecentSenders = 40;

    public static Raffle Empty { get; } = new(0, [], []);

    /// <summary>Returns the raffle with only the entries that come after <paramref name="lastDrawn"/>.</summary>
    public Raffle RemoveEntriesThrough(LamportTimestamp lastDrawn) =>
        Entries.Count > 0 && Entries[0].CompareTo(lastDrawn) <= 0
            ? this with
            {
                Entries = Entries.RemoveAll(entry => entry.CompareTo(lastDrawn) <= 0),
            }
            : this;

    /// <summary>
    /// Returns the state of the raffle after <paramref name="requests"/> more requests. <paramref name="getTimestamp"/>
    /// receives the zero-based index of a new request and returns that request's timestamp.
    /// </summary>
    public Raffle AddRequests(int requests, Func<int, LamportTimestamp> getTimestamp)
    {
        var entries = Entries;
        for (
            var index = RequestsPerEntry - 1 - (int)(RequestCount % RequestsPerEntry);
            index < requests;
            index += RequestsPerEntry
        )
        {
            entries = entries.Add(getTimestamp(index));
        }

        var recentCount = Math.Min(requests, MaxRecentSenders);
        return new Raffle(
            RequestCount + requests,
            entries.Count > MaxEntries ? entries.RemoveRange(0, entries.Count - MaxEntries) : entries,
            [
                .. RecentSenders.Skip(RecentSenders.Count + recentCount - MaxRecentSenders),
                .. Enumerable.Range(requests - recentCount, recentCount).Select(index => getTimestamp(index).Sender),
            ]
        );
    }
}
