using Ordo.CommandLine;

namespace Ordo.Systems;

/// <summary>Servers in processes of their own, which end with this one. Any may be killed, and started again.</summary>
public sealed class ServerProcessGroup : IAsyncDisposable
{
    private readonly List<ChildProcess> _children = [];
    private readonly Lock _lock = new();
    private readonly Action<int, string> _onOutput;
    private readonly int _serverCount;
    private volatile bool _isStopping;

    /// <param name="servers">The verb and the words of each.</param>
    /// <param name="onOutput">Gets the lines that they print, each with the place of its server.</param>
    public ServerProcessGroup(IEnumerable<IReadOnlyList<string>> servers, Action<int, string> onOutput)
    {
        var serverArguments = servers.ToList();
        (_onOutput, _serverCount) = (onOutput, serverArguments.Count);
        foreach (var (index, arguments) in serverArguments.Index())
        {
            _children.Add(StartServer(index, arguments));
        }
    }

    /// <summary>
    /// Runs the servers of a whole configuration until told to stop; each line has the number of its server before it.
    /// </summary>
    /// <param name="configPath">
    /// The configuration, which is written where there is none, so that an empty folder suffices.
    /// </param>
    /// <param name="defaultConfig">What it says then.</param>
    /// <param name="readServers">Gives the number of each server in it, and what starts it.</param>
    public static async Task EnsureConfigAndRunServersAsync(
        string configPath,
        string defaultConfig,
        Func<string, IEnumerable<(int Number, IReadOnlyList<string> Arguments)>> readServers,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        if (!File.Exists(configPath))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(configPath))!);
            await File.WriteAllTextAsync(configPath, defaultConfig, stop);
            StandardError.WriteLine($"{configPath} was written, with three servers on this machine.");
        }

        var servers = readServers(configPath).ToList();
        await using var processes = new ServerProcessGroup(servers.Select(server => server.Arguments), (index, line) =>
            printer.EnqueueLine($"{servers[index].Number} | {line}")
        );
        await processes.WaitUntilCanceledOrAllExitedAsync(stop);
    }

    /// <summary>Completes when each has printed that it is there.</summary>
    /// <exception cref="ChildStartupFailedException">One ended before; the others may wait for it.</exception>
    public async Task WaitUntilStartedAsync(CancellationToken stop)
    {
        await foreach (
            var line in Task.WhenEach(_children.Select(child => child.FirstOutputLineTask)).WithCancellation(stop)
        )
        {
            await line;
        }
    }

    /// <summary>Ends a server as a crash does.</summary>
    public void KillServer(int index) => _ = _children[index].KillAsync();

    /// <summary>Starts a server again that has ended; one that runs goes on.</summary>
    public void RestartServerIfExited(int index)
    {
        lock (_lock)
        {
            if (_children[index] is { ExitTask.IsCompleted: true } exited && !_isStopping)
            {
                try
                {
                    _children[index] = StartServer(index, exited.Arguments);
                    exited.Dispose();
                }
                catch (CommandException failure)
                {
                    StandardError.WriteLine(failure.Message);
                }
            }
        }
    }

    /// <summary>Waits until told to stop.</summary>
    /// <exception cref="CommandException">All have ended by themselves.</exception>
    public async Task WaitUntilCanceledOrAllExitedAsync(CancellationToken stop)
    {
        while (_children.Find(child => !child.ExitTask.IsCompleted) is { } running)
        {
            await running.ExitTask.WaitAsync(stop);
        }

        throw new CommandException("all servers have ended: their own lines say why.");
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_children.Select(child => child.StopAsync()));
        _children.ForEach(child => child.Dispose());
    }

    private ChildProcess StartServer(int index, IReadOnlyList<string> arguments)
    {
        var child = ChildProcess.Start(
            arguments,
            line => _onOutput(index, line),
            configureEnvironment: environment => ChildRuntimeSettings.ApplyToEnvironment(environment, _serverCount)
        );
        _ = ReportExitAsync(child);
        return child;
    }

    private async Task ReportExitAsync(ChildProcess child)
    {
        var exit = await child.ExitTask;
        if (!_isStopping)
        {
            StandardError.WriteLine(
                $"process {child.ProcessId} ended ({exit}); this starts it again: {ChildProcess.FormatOrdoCommandLine(child.Arguments)}"
            );
        }
    }
}
