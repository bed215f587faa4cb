using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>The steps that the crash scenarios share.</summary>
internal static class CrashTesting
{
    /// <summary>Starts a cluster with access control, the smallest log segments and frequent snapshots.</summary>
    public static async Task<OrdoServeCluster> StartClusterAsync(
        int members,
        EtcdTestCluster? etcd = null,
        int? membersToStart = null,
        int snapshotIntervalBytes = 4 << 20
    )
    {
        var executablePath = await NativeBuild.GetExecutablePathAsync();
        return await OrdoServeCluster.StartAsync(
            members,
            new Dictionary<string, int>
            {
                ["segmentBytes"] = 9 << 20,
                ["snapshotIntervalBytes"] = snapshotIntervalBytes,
            },
            cluster =>
            {
                cluster.ExecutablePath = executablePath;
                cluster.SetConfigSection("access", new() { ["adminToken"] = Workload.FirstAdminToken });
                etcd?.ConfigureAsOrdoBackend(cluster);
            },
            membersToStart
        );
    }

    public static TestChildProcess StartOrdo(this OrdoServeCluster cluster, IReadOnlyList<string> arguments) =>
        TestChildProcess.Start(cluster.WorkingDirectory, cluster.ExecutablePath, arguments);

    public static Task<ProcessResult> RunOrdoAsync(this OrdoServeCluster cluster, IReadOnlyList<string> arguments) =>
        TestChildProcess.RunAsync(cluster.WorkingDirectory, cluster.ExecutablePath, arguments);

    /// <summary>Restarts a member after a crash. It must resume without help.</summary>
    public static Task AssertResumesAsync(this OrdoServeCluster cluster, int member, Workload workload)
    {
        cluster.StartMember(member);
        return cluster.AssertServesAsync(member, workload);
    }

    /// <summary>Checks that a member becomes ready, has the workload's state, and has found no damaged file.</summary>
    public static async Task AssertServesAsync(this OrdoServeCluster cluster, int member, Workload workload)
    {
        await cluster.WaitUntilReadyAsync(member);
        await workload.AssertIntactAsync(cluster.GetMemberClient(member));

        // A member with a damaged file rejoins with the data of its peers, so the checks above would pass.
        Assert.DoesNotContain(cluster.GetMemberStderrLines(member), line =>
            line.Contains("damaged", StringComparison.Ordinal) || line.Contains("corrupt", StringComparison.Ordinal)
        );
    }

    public static async Task KillAndDeleteMemberAsync(this OrdoServeCluster cluster, int member)
    {
        await cluster.KillMemberAsync(member);
        Directory.Delete(cluster.GetDataDirectory(member), recursive: true);
    }

    /// <summary>Returns the last log index in a member's newest snapshot, or 0 if it has none.</summary>
    public static long GetSnapshotIndex(this OrdoServeCluster cluster, int member) =>
        cluster.ReadManifest(member)?.LastIncludedIndex ?? 0;

    public static SnapshotManifest? ReadManifest(this OrdoServeCluster cluster, int member)
    {
        var disk = new PosixDisk(cluster.GetDataDirectory(member));
        var directory = MemberDirectory.LoadIdentity(disk)!;
        var identity = new StorageIdentity(directory.Configuration!.ClusterId, directory.Member);
        return SnapshotStore.Open(disk, identity).Latest;
    }

    /// <summary>Stops a member and moves its directory away, so that each run can start with a copy.</summary>
    public static async Task SaveAsTemplateAsync(this OrdoServeCluster cluster, int member)
    {
        Assert.Equal(0, await cluster.GetMemberProcess(member).TerminateAndWaitAsync());
        Directory.Move(cluster.GetDataDirectory(member), cluster.GetPath("template"));
    }

    /// <summary>Creates a directory with the files that <see cref="SaveAsTemplateAsync"/> has saved.</summary>
    public static void CopyTemplateTo(this OrdoServeCluster cluster, string directory)
    {
        var template = cluster.GetPath("template");
        Directory.CreateDirectory(Path.Combine(directory, IDisk.SnapshotPrefix));
        foreach (var name in new PosixDisk(template).ListFiles())
        {
            File.Copy(Path.Combine(template, name), Path.Combine(directory, name));
        }
    }

    public static string GetPath(this OrdoServeCluster cluster, string name) =>
        Path.Combine(cluster.WorkingDirectory, name);

    /// <summary>Returns the options that give a cluster of <c>ordo up</c> the size and ports of this cluster.</summary>
    public static string[] GetUpOptions(this OrdoServeCluster cluster) =>
        ["--members", $"{cluster.MemberClients.Count}", "--base-port", $"{cluster.GetMemberClient(1).ApiPort - 10}"];

    /// <summary>Waits until a member is ready. Returns false if its process exits instead.</summary>
    public static async Task<bool> BecomesReadyAsync(TestChildProcess process, MemberHttpClient member)
    {
        await Eventually.TrueAsync(
            () => $"member {member.MemberId} is ready or exits: {string.Join(" | ", process.ErrorLines)}",
            async () => process.ExitCodeTask.IsCompleted || await member.IsReadyAsync()
        );
        return !process.ExitCodeTask.IsCompleted;
    }
}
