using Ordo.Client;

namespace Ordo.Cli.Cluster;

/// <summary>How many voters of a Raft cluster can fail before it loses its quorum.</summary>
internal sealed record FaultTolerance(int Voters, int WorkingVoters)
{
    public int Quorum => (Voters / 2) + 1;

    /// <summary>How many of the working voters can fail. It is negative if they do not form a quorum.</summary>
    public int ToleratedFailures => WorkingVoters - Quorum;

    public static FaultTolerance Of(IEnumerable<ClusterMember> members)
    {
        var voters = members.Where(member => member.Voter).ToList();
        return new FaultTolerance(voters.Count, voters.Count(voter => voter.Problem is null));
    }

    public override string ToString()
    {
        var margin = ToleratedFailures switch
        {
            < 0 => "",
            0 => ", so no voter may fail",
            1 => ", so 1 voter may fail",
            var count => $", so {count} voters may fail",
        };
        return $"{WorkingVoters} of {Voters} voters working, and a quorum needs {Quorum}{margin}";
    }
}
