using System.Globalization;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Parses the <c>name=value</c> settings of the <c>members</c> command in a test script. By default, the election
/// timeout is not randomized, so the script controls which member campaigns.
/// </summary>
internal static class RaftOptionsParser
{
    public static RaftOptions Parse(MemberId self, MemberId[] voters, Dictionary<string, string> settings)
    {
        var options = new RaftOptions
        {
            Self = self,
            Voters = voters,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(300),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(300),
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        };
        foreach (var (name, value) in settings)
        {
            options = ApplySetting(options, name, value);
        }

        return options;
    }

    private static RaftOptions ApplySetting(RaftOptions options, string name, string value) =>
        name switch
        {
            "pre-vote" => options with { PreVote = value == "on" },
            "check-quorum" => options with { CheckQuorum = value == "on" },
            "hints" => options with { UseConflictHints = value == "on" },
            "election-stagger" => options with
            {
                LeaderDisconnectElectionStagger = TimeSpan.FromMilliseconds(ParseNumber(value)),
            },
            "append-bytes" => options with { MaxAppendBytes = ParseNumber(value) },
            "window" => options with { MaxInflightAppends = ParseNumber(value) },
            "persist-bytes" => options with { MaxPersistBatchBytes = ParseNumber(value) },
            "uncommitted-bytes" => options with { MaxUncommittedBytes = ParseNumber(value) },
            "cached-bytes" => options with { MaxCachedLogBytes = ParseNumber(value) },
            "max-applied" => options with { MaxAppliedEntriesPerStep = ParseNumber(value) },
            "election-max" => options with { ElectionTimeoutMax = TimeSpan.FromMilliseconds(ParseNumber(value)) },
            _ => throw new ArgumentException($"Unknown setting `{name}`.", nameof(name)),
        };

    private static int ParseNumber(string value) => int.Parse(value, CultureInfo.InvariantCulture);
}
