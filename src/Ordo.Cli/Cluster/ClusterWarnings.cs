using Ordo.Client;

namespace Ordo.Cli.Cluster;

/// <summary>Finds the conditions that need an operator even if the cluster has a quorum.</summary>
internal static class ClusterWarnings
{
    public static IEnumerable<string> Find(ClusterInfo cluster)
    {
        var expectsMembers = cluster.Members.Any(member =>
            member is { Voter: false, Role: MemberRole.Awaited or MemberRole.Joining or MemberRole.Refused }
        );
        if (expectsMembers && FaultTolerance.Of(cluster.Members).Voters == 1)
        {
            yield return "The cluster has only one voter, so a change may be stored on one disk only. Start the "
                + "awaited members with empty data directories, and wait until they have joined.";
        }

        var count = cluster.SuspendedSequenceCount;
        if (count > 0)
        {
            var subject = count == 1 ? "1 sequence is" : $"{count:N0} sequences are";
            yield return $"{subject} suspended after a restore, and cannot issue numbers. See 'ordo seq list'. Export "
                + "the numbers that are in use, and run 'ordo seq resume --used FILE'.";
        }

        if (cluster.NewNamesSuspended)
        {
            yield return "New sequence names are suspended after a restore. When your file of used numbers covers "
                + "the whole cluster, run 'ordo seq resume --used FILE --all'.";
        }

        foreach (var warning in cluster.QuotaWarnings)
        {
            yield return warning;
        }
    }

    public static string ToLine(string warning) => $"warning: {warning}";
}
