using Ordo.CommandLine;

namespace Ordo.Systems;

/// <summary>Servers in processes of their own, which end with this one. Any may be killed, and started again.</summary>
public sealed class ServerProcesses : IAsyncDisposable
{
    private readonly List<ChildProcess> _children = [];
    private readonly Lock _gate = new();
    private readonly Action<int, string> _print;
    private readonly int _count;
    private volatile bool _isEnding;

    /// <param name="servers">The verb and the words of each.</param>
    /// <param name="print">Gets the lines that they print, each with the place of its server.</param>
    public ServerProcesses(IEnumerable<IReadOnlyList<string>> servers, Action<int, string> print)
    {
        var all = servers.ToList();
        (_print, _count) = (print, all.Count);
        foreach (var (place, words) in all.Index())
        {
            _children.Add(Start(place, words));
        }
    }

    /// <summary>
    /// Runs the servers of a whole configuration until told to stop; each line has the number of its server before it.
    /// </summary>
    /// <param name="config">
    /// The configuration, which is written where there is none, so that an empty folder suffices.
    /// </param>
    /// <param name="standard">What it says then.</param>
    /// <param name="read">Gives the number of each server in it, and what starts it.</param>
    public static async Task RunAllAsync(
        string config,
        string standard,
        Func<string, IEnumerable<(int Number, IReadOnlyList<string> Words)>> read,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        if (!File.Exists(config))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(config))!);
            await File.WriteAllTextAsync(config, standard, stop);
            ErrorLine.Tell($"{config} was written, with three servers on this machine.");
        }

        var servers = read(config).ToList();
        await using var processes = new ServerProcesses(servers.Select(server => server.Words), (place, line) =>
            printer.Print($"{servers[place].Number} | {line}")
        );
        await processes.EndedAsync(stop);
    }

    /// <summary>Completes when each has printed that it is there.</summary>
    /// <exception cref="ChildFailedException">One ended before; the others may wait for it.</exception>
    public async Task StartedAsync(CancellationToken stop)
    {
        await foreach (var line in Task.WhenEach(_children.Select(child => child.FirstLine)).WithCancellation(stop))
        {
            await line;
        }
    }

    /// <summary>Ends a server as a crash does.</summary>
    public void Kill(int place) => _ = _children[place].KillAsync();

    /// <summary>Starts a server again that has ended; one that runs goes on.</summary>
    public void Restart(int place)
    {
        lock (_gate)
        {
            if (_children[place] is { Ended.IsCompleted: true } ended && !_isEnding)
            {
                try
                {
                    _children[place] = Start(place, ended.Words);
                    ended.Dispose();
                }
                catch (CommandException failure)
                {
                    ErrorLine.Tell(failure.Message);
                }
            }
        }
    }

    /// <summary>Waits until told to stop.</summary>
    /// <exception cref="CommandException">All have ended by themselves.</exception>
    public async Task EndedAsync(CancellationToken stop)
    {
        while (_children.Find(child => !child.Ended.IsCompleted) is { } running)
        {
            await running.Ended.WaitAsync(stop);
        }

        throw new CommandException("all servers have ended: their own lines say why.");
    }

    public async ValueTask DisposeAsync()
    {
        _isEnding = true;
        await Task.WhenAll(_children.Select(child => child.StopAsync()));
        _children.ForEach(child => child.Dispose());
    }

    private ChildProcess Start(int place, IReadOnlyList<string> words)
    {
        var child = ChildProcess.Start(
            words,
            line => _print(place, line),
            prepare: environment => ChildRuntime.Set(environment, _count)
        );
        _ = TellEndAsync(child);
        return child;
    }

    private async Task TellEndAsync(ChildProcess child)
    {
        var end = await child.Ended;
        if (!_isEnding)
        {
            ErrorLine.Tell(
                $"process {child.Id} ended ({end}); this starts it again: {ChildProcess.LineOf(child.Words)}"
            );
        }
    }
}
