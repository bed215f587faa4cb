using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Demos;

internal enum DemoOutcome
{
    Passed,
    Failed,
    NotRun,
}

/// <param name="Summary">The outcome in words, with the reason if the demo did not pass.</param>
internal sealed record DemoResult(DemoOutcome Outcome, string Summary, int PassedCheckCount, TimeSpan Duration);

/// <summary>Runs demos, and turns each way in which a demo can end into a result.</summary>
/// <param name="basePort">The first port of each demo, or null to find free ports.</param>
internal sealed class DemoRunner(TextWriter output, int? basePort, TimeProvider clock)
{
    /// <summary>A demo takes a few seconds. The limit ends one whose system makes no progress.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    /// <exception cref="CommandException"><paramref name="interrupt"/> was canceled.</exception>
    public async Task<DemoResult> RunAsync(ReferenceSystem system, CancellationToken interrupt)
    {
        await output.WriteLineAsync($"== {system.Name} (document {system.Document}): {system.Description}");
        var startedAt = Stopwatch.GetTimestamp();
        using var timeout = new CancellationTokenSource(TimeLimit, clock);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(interrupt, timeout.Token);
        var firstPort = basePort ?? LocalPorts.FindFreePortRangeStart(Demo.PortCount);
        var demo = new Demo(system.Name, firstPort, output, cancellation.Token);

        var (outcome, summary) = await PlayAsync(system, demo, interrupt);
        await output.WriteLineAsync();
        return new DemoResult(outcome, summary, demo.PassedCheckCount, Stopwatch.GetElapsedTime(startedAt));
    }

    private static async Task<(DemoOutcome, string)> PlayAsync(
        ReferenceSystem system,
        Demo demo,
        CancellationToken interrupt
    )
    {
        try
        {
            await system.RunDemoAsync(demo);
            return (DemoOutcome.Passed, "passed");
        }
        catch (Exception) when (interrupt.IsCancellationRequested)
        {
            throw new CommandException("The demo was interrupted. Its processes and data were removed.");
        }
        catch (Exception) when (demo.Cancellation.IsCancellationRequested)
        {
            return (DemoOutcome.Failed, $"FAILED. The time limit passed during this step: {demo.CurrentStep}");
        }
        catch (MissingLibraryException missing)
        {
            return (DemoOutcome.NotRun, $"not run. {missing.Message}");
        }
        catch (Exception failure) when (failure is not OutputClosedException)
        {
            // A faulty server can cause any exception in its client, and the remaining demos should still run.
            return (DemoOutcome.Failed, $"FAILED. {failure.Message}");
        }
        finally
        {
            await demo.DisposeAsync();
        }
    }
}
