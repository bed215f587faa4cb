using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>What <c>ordo up</c> tells on standard output while it runs, each thing at once.</summary>
internal interface IUpReport
{
    /// <summary>All members were started; a process of 0 stands for one that could not be.</summary>
    void Started(IReadOnlyList<(MemberEntry Member, int ProcessId)> members);

    /// <summary>A majority of the members is ready, and the cluster can be used.</summary>
    void Ready(IReadOnlyList<MemberEntry> ready, IReadOnlyList<MemberEntry> late);

    /// <summary>One of the late members is ready too.</summary>
    void Joined(MemberEntry member);

    /// <summary>
    /// A member ended by itself; <paramref name="again"/> says when it is started again, null that it is not.
    /// </summary>
    void Ended(MemberEntry member, string reason, string restartLine, TimeSpan? again);

    void Restarted(MemberEntry member, int processId);
}

/// <summary>
/// Passes on what is told as long as it can be: a cluster does not end because its report cannot be written.
/// </summary>
internal sealed class SteadyReport(IUpReport report) : IUpReport
{
    private int _isBroken;

    public void Started(IReadOnlyList<(MemberEntry Member, int ProcessId)> members) =>
        Tell(() => report.Started(members));

    public void Ready(IReadOnlyList<MemberEntry> ready, IReadOnlyList<MemberEntry> late) =>
        Tell(() => report.Ready(ready, late));

    public void Joined(MemberEntry member) => Tell(() => report.Joined(member));

    public void Ended(MemberEntry member, string reason, string restartLine, TimeSpan? again) =>
        Tell(() => report.Ended(member, reason, restartLine, again));

    public void Restarted(MemberEntry member, int processId) => Tell(() => report.Restarted(member, processId));

    private void Tell(Action tell)
    {
        try
        {
            tell();
        }
        catch (IOException failure)
        {
            if (Interlocked.Exchange(ref _isBroken, 1) == 0 && failure is not OutputClosedException)
            {
                ErrorLine.Tell($"{failure.Message.TrimEnd('.')}. The cluster goes on.");
            }
        }
    }
}
