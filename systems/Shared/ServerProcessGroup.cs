using Ordo.CommandLine;

namespace Ordo.Systems.Shared;

/// <summary>Runs servers as child processes that exit with this process. Each can be killed and restarted.</summary>
internal sealed class ServerProcessGroup : IAsyncDisposable
{
    private readonly List<ChildProcess> _children = [];
    private readonly Lock _lock = new();
    private readonly Action<int, string> _onOutput;
    private readonly int _serverCount;
    private volatile bool _isStopping;

    /// <param name="servers">The command-line arguments of each server.</param>
    /// <param name="onOutput">Receives the index of a server and a line of its output.</param>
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
    /// Runs all servers of a configuration file until canceled, and prefixes each output line with its server's ID.
    /// </summary>
    /// <param name="configPath">The configuration file, which is created if it does not exist.</param>
    /// <param name="defaultConfig">The content of a newly created file.</param>
    /// <param name="readServers">Reads the file and returns the ID and the arguments of each server.</param>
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
            StandardError.WriteLine(
                $"Created {configPath}, a configuration file that lists three servers on this machine."
            );
        }

        var servers = readServers(configPath).ToList();
        await using var processes = new ServerProcessGroup(servers.Select(server => server.Arguments), (index, line) =>
            printer.EnqueueLine($"{servers[index].Number} | {line}")
        );
        await processes.WaitUntilCanceledOrAllExitedAsync(stop);
    }

    /// <summary>Waits until every server has printed its first line.</summary>
    /// <exception cref="ChildStartupFailedException">
    /// A server exited before printing a line. The failure is reported immediately, because the other servers may be
    /// waiting for that server.
    /// </exception>
    public async Task WaitUntilStartedAsync(CancellationToken stop)
    {
        await foreach (
            var line in Task.WhenEach(_children.Select(child => child.FirstOutputLineTask)).WithCancellation(stop)
        )
        {
            await line;
        }
    }

    /// <summary>Watches the servers until canceled, while the caller waits for them to become ready.</summary>
    /// <exception cref="ChildStartupFailedException">A server has exited.</exception>
    public async Task ThrowWhenAnyExitsAsync(CancellationToken stop)
    {
        var childrenByExit = _children.ToDictionary(child => child.ExitTask);
        var exit = await Task.WhenAny(childrenByExit.Keys).WaitAsync(stop);
        throw new ChildStartupFailedException(await exit, childrenByExit[exit].Arguments);
    }

    /// <summary>Kills a server to simulate a crash.</summary>
    public void KillServer(int index) => _ = _children[index].KillAsync();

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

    /// <summary>Waits until canceled.</summary>
    /// <exception cref="CommandException">All servers have exited.</exception>
    public async Task WaitUntilCanceledOrAllExitedAsync(CancellationToken stop)
    {
        while (_children.Find(child => !child.ExitTask.IsCompleted) is { } running)
        {
            await running.ExitTask.WaitAsync(stop);
        }

        throw new CommandException("All servers have exited. See their output for the cause.");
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
                $"Process {child.ProcessId} exited ({exit}). To restart it, run: "
                    + ChildProcess.FormatOrdoCommandLine(child.Arguments)
            );
        }
    }
}
