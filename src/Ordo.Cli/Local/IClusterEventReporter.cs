using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>What <c>ordo up</c> tells on standard output while it runs, each thing at once.</summary>
internal interface IClusterEventReporter
{
    /// <summary>All members were started; a process of 0 stands for one that could not be.</summary>
    void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members);

    /// <summary>A majority of the members is ready, and the cluster can be used.</summary>
    void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late);

    /// <summary>One of the late members is ready too.</summary>
    void OnLateMemberReady(ClusterFileMember member);

    /// <summary>
    /// A member ended by itself; <paramref name="restartDelay"/> says when it is started again, null that it is not.
    /// </summary>
    void OnMemberExited(ClusterFileMember member, string reason, string restartCommand, TimeSpan? restartDelay);

    void OnMemberRestarted(ClusterFileMember member, int processId);
}

/// <summary>
/// Passes on what is told as long as it can be: a cluster does not end because its report cannot be written.
/// </summary>
internal sealed class BestEffortClusterEventReporter(IClusterEventReporter inner) : IClusterEventReporter
{
    private int _outputFailedFlag;

    public void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members) =>
        ReportSafely(() => inner.OnAllMembersStarted(members));

    public void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late) =>
        ReportSafely(() => inner.OnQuorumReady(ready, late));

    public void OnLateMemberReady(ClusterFileMember member) => ReportSafely(() => inner.OnLateMemberReady(member));

    public void OnMemberExited(
        ClusterFileMember member,
        string reason,
        string restartCommand,
        TimeSpan? restartDelay
    ) => ReportSafely(() => inner.OnMemberExited(member, reason, restartCommand, restartDelay));

    public void OnMemberRestarted(ClusterFileMember member, int processId) =>
        ReportSafely(() => inner.OnMemberRestarted(member, processId));

    private void ReportSafely(Action action)
    {
        try
        {
            action();
        }
        catch (IOException failure)
        {
            if (Interlocked.Exchange(ref _outputFailedFlag, 1) == 0 && failure is not OutputClosedException)
            {
                StandardError.WriteLine($"{failure.Message.TrimEnd('.')}. The cluster goes on.");
            }
        }
    }
}
