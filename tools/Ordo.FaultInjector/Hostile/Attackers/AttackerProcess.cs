using System.Diagnostics;
using System.Text.Json;

namespace Ordo.FaultInjector.Hostile;

/// <summary>
/// Runs an <see cref="Attacker"/> with a limited CPU share. It has its own process, so that its thread pool and its
/// garbage collections cannot delay the victim.
/// </summary>
internal sealed class AttackerProcess(TestChildProcess process) : IAsyncDisposable
{
    private const double MaxCores = 0.5;

    private static readonly Dictionary<string, string> Variables = new()
    {
        ["DOTNET_PROCESSOR_COUNT"] = "1",
        ["DOTNET_GCgen0size"] = "4000000",
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_EnableWriteXorExecute"] = "0",
        ["DOTNET_EnableDiagnostics"] = "0",
        ["SSL_CERT_FILE"] = "/dev/null",
        ["SSL_CERT_DIR"] = "/nonexistent",
    };

    public string Totals => process.OutputLines[^1];

    /// <summary>Starts the process, and waits until it has encoded its requests.</summary>
    public static async Task<AttackerProcess> StartAsync(Attack attack, Scene scene, int seed)
    {
        // With a low priority, the attacker would stop as soon as the members are busy, and never overload them.
        var program = Path.Combine(AppContext.BaseDirectory, "Ordo.FaultInjector");
        string[] arguments = [HostileCommand.Name, HostileCommand.AttackerName, $"{attack}", $"{seed}"];
        var process = TestChildProcess.Start(".", program, arguments, Variables);
        await process.WriteAndCloseInputAsync(JsonSerializer.Serialize(scene));
        await process.WaitForOutputLineAsync(_ => true);
        return new AttackerProcess(process);
    }

    /// <summary>
    /// Lets the attacker run for some time, but suspends it whenever it has used more than its share.
    /// </summary>
    public async Task RunAsync(TimeSpan duration)
    {
        process.ThrowIfExited();
        using var usage = Process.GetProcessById(process.ProcessId);
        var usedBefore = usage.TotalProcessorTime;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration && !process.HasExited; usage.Refresh())
        {
            var isOverLimit = usage.TotalProcessorTime - usedBefore > clock.Elapsed * MaxCores;
            process.Send(isOverLimit ? Signal.Stop : Signal.Continue);
            await Task.Delay(20);
        }
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
