namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>One run of a scenario, in which one process is killed at <paramref name="Point"/>.</summary>
/// <param name="LauncherPath">The compiled <c>crash_at.c</c>.</param>
/// <param name="LogPath">The file in which the launcher logs the calls.</param>
internal sealed record CrashRun(string LauncherPath, string LogPath, CrashPoint Point)
{
    private const int KilledExitCode = 128 + 9;

    /// <summary>The points that the process has reached, in order.</summary>
    public IReadOnlyList<CrashPoint> ReachedPoints
    {
        get
        {
            var calls = File.Exists(LogPath) ? File.ReadAllLines(LogPath) : [];
            return [.. calls.Select((call, index) => new CrashPoint(call, calls.Take(index + 1).Count(call.Equals)))];
        }
    }

    public bool HasCrashed => ReachedPoints.Contains(Point);

    /// <summary>
    /// Starts a member and runs an operation until the member crashes. If the operation finishes first, the member is
    /// killed at that time. The operation's token is canceled when the member exits.
    /// </summary>
    public Task CrashMemberAsync(OrdoServeCluster cluster, int member, Func<CancellationToken, Task> operation) =>
        RunUntilCrashAsync(cluster.StartMember(member, launcher: GetLauncher(cluster)), operation);

    /// <summary>Runs an <c>ordo</c> command until it crashes or succeeds.</summary>
    /// <param name="operation">For a server, the operation after which it is killed at the latest.</param>
    public Task CrashCommandAsync(
        OrdoServeCluster cluster,
        IReadOnlyList<string> arguments,
        Func<CancellationToken, Task>? operation = null
    )
    {
        string[] command = [.. GetLauncher(cluster), cluster.ExecutablePath, .. arguments];
        var process = TestChildProcess.Start(cluster.WorkingDirectory, command[0], command[1..]);
        return RunUntilCrashAsync(process, exited => operation?.Invoke(exited) ?? process.WaitForExitAsync());
    }

    private string[] GetLauncher(OrdoServeCluster cluster) =>
        [LauncherPath, cluster.WorkingDirectory, LogPath, Point.Call, $"{Point.Occurrence}"];

    private async Task RunUntilCrashAsync(TestChildProcess process, Func<CancellationToken, Task> operation)
    {
        using var exited = new CancellationTokenSource();
        var operationTask = operation(exited.Token);
        await Task.WhenAny(operationTask, process.ExitCodeTask);
        await process.DisposeAsync();
        await exited.CancelAsync();
        try
        {
            await operationTask;
        }
        catch (OperationCanceledException)
        {
            // The process has exited, which is checked below.
        }

        var exitCode = await process.ExitCodeTask;
        Assert.True(
            exitCode == KilledExitCode || (exitCode == 0 && !HasCrashed),
            $"The process exited with code {exitCode}: {string.Join(" | ", process.ErrorLines)}"
        );
    }
}
