namespace Ordo.TestKit;

/// <summary>
/// The native <c>ordo</c> executable, for tests that start hundreds of processes. A member of the ordinary build spends
/// more than a second of CPU time on starting.
/// </summary>
public static class NativeBuild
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
            return _publication ??= PublishAsync(Repository.CreateArtifactsDirectory("native"));
        }
    }

    /// <summary>Publishes the executable and returns its path.</summary>
    /// <param name="directory">A separate artifacts folder, so that other programs stay unchanged.</param>
    public static async Task<string> PublishAsync(string directory)
    {
        // Build servers that outlive the command would keep its output open.
        await TestChildProcess.RunCheckedAsync(
            "dotnet",
            "publish",
            Repository.GetFullPath("src/Ordo.Cli"),
            "--use-current-runtime",
            "--self-contained",
            "--disable-build-servers",
            "-p:Native=true",
            "-p:RunAnalyzers=false",
            $"--artifacts-path={directory}",
            $"--output={directory}/native"
        );
        return Path.Combine(directory, "native", "ordo");
    }
}
