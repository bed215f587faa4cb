using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills <c>ordo restore</c>, <c>ordo cluster recover</c> and the new member at each crash point.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class RestoreCrashTests
{
    /// <summary>The last ID that the operator reports. The cluster has issued far fewer.</summary>
    private const int LastKnownId = 100;

    private static readonly string[] MemberTarget = ["--config", "ordo.json", "--data", "member-1"];
    private static readonly string[] RestoreMember = ["restore", "ordo.backup", .. MemberTarget];

    [Fact]
    public async Task Interrupted_restore_for_up_is_complete_or_can_be_repeated()
    {
        await using var cluster = await StartClusterAsync(1);
        var workload = await PopulateAndBackUpAsync(cluster);
        string[] restore = ["restore", "ordo.backup", "--data", "ordo-data", .. cluster.GetUpOptions()];
        await CrashPointExplorer.ExploreAsync("restore-up", "restoring", async run =>
        {
            await run.CrashCommandAsync(cluster, restore);
            await AssertCompleteOrRepeatableAsync(cluster, workload, restore, "ordo-data", () =>
                cluster.StartOrdo(["up", .. cluster.GetUpOptions()])
            );
        });
    }

    [Fact]
    public async Task Restore_that_is_interrupted_twice_is_complete_or_can_be_repeated()
    {
        await using var cluster = await StartClusterAsync(1);
        var workload = await PopulateAndBackUpAsync(cluster);
        await CrashPointExplorer.ExploreAsync("restore-twice", "quarantine", async run =>
        {
            var firstAttempt = run with { Point = new("unlink member-#/restoring", 1) };
            await firstAttempt.CrashCommandAsync(cluster, RestoreMember);
            await run.CrashCommandAsync(cluster, RestoreMember);
            await AssertCompleteOrRepeatableAsync(cluster, workload, RestoreMember, "member-1", () =>
                cluster.StartMember(1)
            );
        });
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Interrupted_recovery_is_complete_or_can_be_repeated(string backend)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await StartClusterAsync(1, etcd);
        var workload = await PopulateAndBackUpAsync(cluster);
        string[] recover = ["cluster", "recover", "survivor", "--accept-data-loss", .. MemberTarget];
        await CrashPointExplorer.ExploreAsync($"recover-{backend}", "restoring", async run =>
        {
            etcd?.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            cluster.CopyTemplateTo(cluster.GetPath("survivor"));
            await run.CrashCommandAsync(cluster, recover);
            await AssertCompleteOrRepeatableAsync(cluster, workload, recover, "member-1", () => cluster.StartMember(1));
            Directory.Delete(cluster.GetPath("survivor"), recursive: true);
        });
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Restored_member_survives_a_crash_in_its_first_start(string backend)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await StartClusterAsync(1, etcd);
        var member = cluster.GetMemberClient(1);
        var restored = await PopulateAndBackUpAsync(cluster);
        await CrashPointExplorer.ExploreAsync($"restored-start-{backend}", "member.tmp", async run =>
        {
            var workload = restored with { };
            etcd?.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            (await cluster.RunOrdoAsync(RestoreMember)).AssertSuccess();
            await run.CrashMemberAsync(cluster, 1, exited => workload.IssueNextIdAsync(member, exited));
            await cluster.AssertResumesAsync(1, workload);
            await AssertOtherNamesAreSuspendedAsync(member, workload);
            await cluster.KillAndDeleteMemberAsync(1);
        });
    }

    /// <remarks>The restored state is not in etcd, so the second member can get it only as a snapshot.</remarks>
    [Fact]
    public async Task New_member_on_etcd_survives_a_crash_while_it_receives_the_restored_snapshot()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartClusterAsync(2, etcd);
        await cluster.KillAndDeleteMemberAsync(2);
        var newMember = cluster.GetMemberClient(2);
        var restored = await PopulateAndBackUpAsync(cluster);
        await CrashPointExplorer.ExploreAsync("transfer-etcd", "manifest.incoming", async run =>
        {
            var workload = restored with { };
            etcd.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            (await cluster.RunOrdoAsync(RestoreMember)).AssertSuccess();
            await cluster.AssertResumesAsync(1, workload);
            await run.CrashMemberAsync(cluster, 2, exited => workload.IssueNextIdAsync(newMember, exited));
            await cluster.AssertResumesAsync(2, workload);
            await AssertOtherNamesAreSuspendedAsync(newMember, workload);
            await cluster.KillAndDeleteMemberAsync(1);
            await cluster.KillAndDeleteMemberAsync(2);
        });
    }

    /// <summary>Leaves a backup and a template, and returns a workload that expects the restored state.</summary>
    private static async Task<Workload> PopulateAndBackUpAsync(OrdoServeCluster cluster)
    {
        var member = cluster.GetMemberClient(1);
        var workload = await Workload.PopulateAsync(member);
        var backup = await TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            cluster.ExecutablePath,
            ["backup", "ordo.backup", "--server", member.ApiAddress],
            new Dictionary<string, string> { ["ORDO_TOKEN"] = Workload.OperatorToken }
        );
        backup.AssertSuccess();
        await cluster.SaveAsTemplateAsync(1);

        // A restore ends all leases, so the lock is no longer held.
        return workload with
        {
            LastId = LastKnownId,
            MustResume = true,
            FencingToken = null,
        };
    }

    /// <summary>
    /// Starts a server on what the crash has left. It must either have the restored state, or exit with the advice to
    /// repeat the command, which must then work. Deletes the target directory afterward.
    /// </summary>
    private static async Task AssertCompleteOrRepeatableAsync(
        OrdoServeCluster cluster,
        Workload restored,
        string[] command,
        string target,
        Func<TestChildProcess> startServer
    )
    {
        var member = cluster.GetMemberClient(1);

        // If the command has not created any file, a server cannot know that a restore was intended.
        var hasFiles = Directory.EnumerateFiles(cluster.GetPath(target), "*", SearchOption.AllDirectories).Any();
        if (!hasFiles || !await TryStartAndCheckAsync())
        {
            (await cluster.RunOrdoAsync(command)).AssertSuccess();
            Assert.True(await TryStartAndCheckAsync(), "The server still reports an unfinished restore.");
        }

        Directory.Delete(cluster.GetPath(target), recursive: true);

        async Task<bool> TryStartAndCheckAsync()
        {
            await using var server = startServer();
            if (!await BecomesReadyAsync(server, member))
            {
                var result = await server.WaitForResultAsync();
                result.AssertFailedWithOneErrorLine(1, "did not finish", "Run the same 'ordo restore'");
                return false;
            }

            var workload = restored with { };
            await workload.AssertIntactAsync(member);
            await AssertOtherNamesAreSuspendedAsync(member, workload);
            return true;
        }
    }

    private static async Task AssertOtherNamesAreSuspendedAsync(MemberHttpClient member, Workload workload)
    {
        await workload.AssertSuspendedAsync(member, "tickets/next");
        await workload.AssertSuspendedAsync(member, "new/next");
    }
}
