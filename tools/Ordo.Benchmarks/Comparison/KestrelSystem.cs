using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;
using Ordo.Cli.Bench;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>One Kestrel process that sends empty responses, as the limit for HTTP. It is always a JIT build.</summary>
internal sealed class KestrelSystem() : ComparedSystem("kestrel")
{
    public const string CommandName = "empty-kestrel";

    private ChildProcess? _server;

    /// <summary>Creates the hidden command that runs the server and prints its URL.</summary>
    public static CliCommand CreateCommand()
    {
        var isChild = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(CommandName, "Runs an empty web server.") { isChild };
        command.Hidden = true;
        command.SetAction(async parsed =>
        {
            var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, port: 0));
            await using var app = builder.Build();
            app.Run(_ => Task.CompletedTask);
            await app.StartAsync();
            Console.Out.WriteLine(app.Urls.Single());
            await app.WaitForShutdownAsync(ParentWatcher.CreateStdinClosedToken(parsed.GetValue(isChild)));
        });
        return command;
    }

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _server = ChildProcess.Start([CommandName], configureEnvironment: ChildRuntimeSettings.OptimizeWithoutDelay);
        await _server.FirstOutputLineTask.WaitAsync(stop);
        return $"{Environment.Version}";
    }

    public override Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    ) => Task.FromResult<SendRequest?>(null);

    public override async Task<LoadTool?> PrepareToolAsync(Workload workload, string name, CancellationToken stop) =>
        new Wrk(workload == Workload.Http ? HttpMethod.Post : HttpMethod.Get, await _server!.FirstOutputLineTask);

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage([_server!.ProcessId]);

    public override async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.KillAsync();
            _server.Dispose();
        }
    }
}
