using Ordo.Client;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Starts a member from a restored state, and resumes it.</summary>
internal static class RestoredMember
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <param name="backup">The commands that the old cluster applied before its backup.</param>
    /// <param name="awaitedExport">The ID of an export of newer numbers, or null.</param>
    public static async Task<IOrdoClient> StartAsync(
        EmbeddedHostHarness hosts,
        StateMachine.Command[] backup,
        int restoreCount = 1,
        string? awaitedExport = null
    )
    {
        var state = new StateMachine.OrdoState();
        Assert.All(backup, command =>
            Assert.Equal(StateMachine.CommandStatus.Ok, state.ApplyDuringRestore(command, wallClockMs: 1).Status)
        );
        var member = new MemberId(1);
        var configuration = Enumerable
            .Range(0, restoreCount)
            .Select(_ => ClusterRestore.PrepareNewCluster(state, member, [], isSecure: false, DateTimeOffset.UnixEpoch))
            .ToList()[^1];
        StateMachine.RestoredSequences.AwaitExports(state, awaitedExport is null ? [] : [awaitedExport]);
        var directory = Path.Combine(hosts.GetContentRoot(), "restored");
        using (var restore = DataDirectories.BeginRestore(PosixDisk.CreateDirectory(directory), directory))
        {
            restore.WriteMemberFiles(member, configuration, state);
            restore.Complete();
        }

        var host = await hosts.StartHostAsync(configure: options => options.DataDirectory = directory);
        return EmbeddedHostHarness.GetOrdoClient(host);
    }

    /// <summary>Plans rows of <c>sequence,number</c>. A name alone states that the sequence has no numbers.</summary>
    public static Task<ResumePlan> PlanAsync(IOrdoClient client, ResumeOptions options, params string[] rows)
    {
        var numbers = rows.Select(row => row.Split(','))
            .Select((fields, index) => new UsedNumber(fields[0], fields.ElementAtOrDefault(1)) { Line = index + 1 });
        return client.Admin.PlanResumeAsync(numbers.ToAsyncEnumerable(), options, Token);
    }

    public static async Task ResumeAsync(IOrdoClient client, ResumeOptions options, params string[] rows) =>
        await (await PlanAsync(client, options, rows)).ApplyAsync(cancellationToken: Token);

    public static async Task AssertSuspendedAsync(Task call) =>
        Assert.Equal(
            OrdoErrorCode.SequenceSuspended,
            (await Assert.ThrowsAsync<OrdoRejectedException>(() => call)).ErrorCode
        );
}
