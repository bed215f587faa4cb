namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>
/// The native <c>ordo</c> executable, for tests that start hundreds of processes. A member of the ordinary build spends
/// more than a second of CPU time on starting.
/// </summary>
internal static class NativeBuild
{
    private static readonly Lock PublicationLock = new();
    private static Task<string>? _publication;

    /// <summary>Publishes the executable once and returns its path. <c>ORDO_EXE</c> overrides it.</summary>
    public static Task<string> GetExecutablePathAsync()
    {
        if (Environment.GetEnvironmentVariable("ORDO_EXE") is { Length: > 0 })
        {
            return Task.FromResult(Repository.OrdoExecutablePath);
        }

        Prerequisite.RequirePrograms("gcc");
        lock (PublicationLock)
        {
            return _publication ??= PublishAsync();
        }
    }

    private static async Task<string> PublishAsync()
    {
        // A separate artifacts folder leaves the programs of other tests unchanged. MSBuild nodes that outlive the
        // command would keep its output open.
        const string arguments =
            "publish src/Ordo.Cli -c Release --use-current-runtime --self-contained -p:Systems=false -p:Native=true "
            + "--artifacts-path artifacts/native -o artifacts/native/program -v q -nodeReuse:false";
        await using var publish = TestChildProcess.Start(Repository.Root, "dotnet", arguments.Split(' '));
        var exitCode = await publish.ExitCodeTask;
        Assert.True(exitCode == 0, string.Join('\n', [.. publish.OutputLines, .. publish.ErrorLines]));
        return Repository.GetFullPath("artifacts/native/program/ordo");
    }
}
