namespace Ordo.EndToEnd.Tests;

/// <summary>The steps of the restore runbook.</summary>
internal static class RestoreSteps
{
    /// <summary>Kills the cluster, deletes its data, and starts a cluster from the backup on the same ports.</summary>
    public static async Task ReplaceWithBackupAsync(this OrdoUpCluster cluster, string backup)
    {
        await cluster.OrdoUpProcess.KillAndWaitAsync();
        Directory.Delete(Path.Combine(cluster.WorkingDirectory, "ordo-data"), recursive: true);
        await cluster.RunOrdoAndGetOutputAsync(
            "restore",
            backup,
            "--data=ordo-data",
            $"--members={cluster.MemberClients.Count}",
            $"--base-port={cluster.GetMemberClient(1).ApiPort - 10}"
        );
        await cluster.RestartAsync();
    }

    /// <summary>Runs <c>ordo seq resume</c> with the given rows of used numbers.</summary>
    public static Task<ProcessResult> ResumeAsync(
        this MemberHttpClient member,
        string[] rows,
        params string[] options
    ) =>
        TestChildProcess.RunAsync(
            Path.GetTempPath(),
            Repository.OrdoExecutablePath,
            ["seq", "resume", "--used", "-", "--yes", "--server", member.ApiAddress, .. options],
            input: string.Concat(rows.Select(row => $"{row}\n"))
        );
}
