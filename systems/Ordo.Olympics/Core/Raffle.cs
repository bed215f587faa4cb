using System.Collections.Immutable;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>How far the order of requests is, and which of them may win.</summary>
/// <param name="RequestCount">All requests so far.</param>
/// <param name="Entries">Every hundredth of them, until a draw takes them.</param>
/// <param name="RecentSenders">Which front-ends took the last ones, the newest last.</param>
internal sealed record Raffle(
    long RequestCount,
    ImmutableList<LamportTimestamp> Entries,
    IReadOnlyList<int> RecentSenders
)
{
    private const int RequestsPerEntry = 100;
    private const int MaxEntries = 10_000; // Where nobody draws; a draw every five seconds finds two thousand at full load.
    private const int MaxRecentSenders = 40;

    public static Raffle Empty { get; } = new(0, [], []);

    /// <summary>Without those that were in a draw.</summary>
    public Raffle RemoveEntriesThrough(LamportTimestamp lastDrawn) =>
        Entries.Count > 0 && Entries[0].CompareTo(lastDrawn) <= 0
            ? this with
            {
                Entries = Entries.RemoveAll(entry => entry.CompareTo(lastDrawn) <= 0),
            }
            : this;

    /// <summary>With the next requests, of which each is known by its place among them.</summary>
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
