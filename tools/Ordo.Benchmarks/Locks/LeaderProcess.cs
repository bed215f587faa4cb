using System.CommandLine;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Locks;

/// <summary>A child process that hosts a leader service, and reports when the service starts and stops.</summary>
/// <remarks>All processes of a machine share the clock of <see cref="Stopwatch"/>.</remarks>
internal sealed class LeaderProcess : IAsyncDisposable
{
    public const string CommandName = "leader-service";
    public const string LockName = "bench-leader";

    private readonly TaskCompletionSource<long> _startedAt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<long> _stoppedAt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ChildProcess _process;

    public LeaderProcess(LockCluster cluster, TimeSpan ttl) =>
        _process = ChildProcess.Start(
            [CommandName, $"{ttl}", .. cluster.Members.Select(member => member.ApiAddress.Url)],
            line => (StartedAt.IsCompleted ? _stoppedAt : _startedAt).TrySetResult(long.Parse(line))
        );

    /// <summary>The timestamp at which the service first started.</summary>
    public Task<long> StartedAt => _startedAt.Task;

    /// <summary>The timestamp at which the service first stopped.</summary>
    public Task<long> StoppedAt => _stoppedAt.Task;

    /// <summary>Creates the hidden command that the child runs.</summary>
    public static CliCommand CreateCommand()
    {
        var ttl = new Argument<TimeSpan>("ttl");
        var endpoints = new Argument<string[]>("endpoints");
        var isChild = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(CommandName, "Hosts a leader service.") { ttl, endpoints, isChild };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            builder.Services.AddOrdoClient(options => options.Endpoints = [.. parsed.GetRequiredValue(endpoints)]);
            builder.Services.AddOrdoLeaderService<ReportingService>(
                LockName,
                new LockOptions { Ttl = parsed.GetValue(ttl) }
            );
            return builder.Build().RunAsync(ParentWatcher.CreateStdinClosedToken(parsed.GetValue(isChild)));
        });
        return command;
    }

    public Task KillAsync() => _process.KillAsync();

    public Task StopAsync() => _process.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync();
        _process.Dispose();
    }

    private sealed class ReportingService : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Console.Out.WriteLine($"{Stopwatch.GetTimestamp()}");
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Console.Out.WriteLine($"{Stopwatch.GetTimestamp()}");
        }
    }
}
