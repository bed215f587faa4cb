using System.Collections.Immutable;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Core;

/// <summary>How far the order of requests is, and which of them may win.</summary>
/// <param name="Count">All requests so far.</param>
/// <param name="Entries">Every hundredth of them, until a draw takes them.</param>
/// <param name="Latest">Which front-ends took the last ones, the newest last.</param>
internal sealed record Raffle(long Count, ImmutableList<LamportTimestamp> Entries, IReadOnlyList<int> Latest)
{
    private const int Step = 100;
    private const int MostEntries = 10_000; // Where nobody draws; a draw every five seconds finds two thousand at full load.
    private const int Shown = 40;

    public static Raffle Empty { get; } = new(0, [], []);

    /// <summary>Without those that were in a draw.</summary>
    public Raffle After(LamportTimestamp drawn) =>
        Entries.Count > 0 && Entries[0].CompareTo(drawn) <= 0
            ? this with
            {
                Entries = Entries.RemoveAll(entry => entry.CompareTo(drawn) <= 0),
            }
            : this;

    /// <summary>With the next requests, of which each is known by its place among them.</summary>
    public Raffle Take(int requests, Func<int, LamportTimestamp> at)
    {
        var entries = Entries;
        for (var place = Step - 1 - (int)(Count % Step); place < requests; place += Step)
        {
            entries = entries.Add(at(place));
        }

        var shown = Math.Min(requests, Shown);
        return new Raffle(
            Count + requests,
            entries.Count > MostEntries ? entries.RemoveRange(0, entries.Count - MostEntries) : entries,
            [
                .. Latest.Skip(Latest.Count + shown - Shown),
                .. Enumerable.Range(requests - shown, shown).Select(place => at(place).Sender),
            ]
        );
    }
}
