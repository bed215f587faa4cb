using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Prints the events of <c>ordo up</c> on standard output as they happen.</summary>
internal interface IClusterEventReporter
{
    /// <summary>Reports the started members. The process ID is 0 for a member that failed to start.</summary>
    void OnAllMembersStarted(IReadOnlyList<(ClusterFileMember Member, int ProcessId)> members);

    /// <summary>Reports that a quorum is available, so the cluster can be used.</summary>
    void OnQuorumReady(IReadOnlyList<ClusterFileMember> ready, IReadOnlyList<ClusterFileMember> late);

    void OnLateMemberReady(ClusterFileMember member);

    /// <summary>Reports an unexpected exit. <paramref name="restartDelay"/> is null if no restart follows.</summary>
    void OnMemberExited(ClusterFileMember member, string reason, string restartCommand, TimeSpan? restartDelay);

    void OnMemberRestarted(ClusterFileMember member, int processId);
}

/// <summary>Catches the I/O errors of another reporter, so that a failure to print does not stop the cluster.</summary>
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
                StandardError.WriteLine($"{failure.Message.TrimEnd('.')}. The cluster keeps running.");
            }
        }
    }
}
