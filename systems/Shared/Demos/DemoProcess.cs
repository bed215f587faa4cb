using System.Collections.Concurrent;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Demos;

/// <summary>A server process of a demo. Its output is recorded, and the demo chooses which lines to show.</summary>
internal sealed class DemoProcess : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Demo _demo;
    private readonly ChildProcess _process;

    public DemoProcess(Demo demo, string participant, IReadOnlyList<string> arguments)
    {
        _demo = demo;
        Participant = participant;
        _process = ChildProcess.Start(arguments, _lines.Enqueue, captureStandardError: true);
    }

    public string Participant { get; }

    /// <summary>The lines that the process has printed on standard output so far.</summary>
    public IReadOnlyList<string> Lines => _lines.ToArray();

    /// <summary>Waits for the first line that contains a text, and returns that line.</summary>
    /// <exception cref="CommandException">The process exited without printing such a line.</exception>
    public async Task<string> WaitForLineAsync(string text)
    {
        await _demo.WaitUntilAsync(() => Task.FromResult(_process.ExitTask.IsCompleted || FindLine(text) is not null));
        if (FindLine(text) is { } line)
        {
            return line;
        }

        var exit = await _process.ExitTask;
        throw new CommandException(
            $"The process '{Participant}' ended ({exit}) before it printed '{text}'. {exit.LastErrorLine}"
        );
    }

    /// <summary>Like <see cref="WaitForLineAsync"/>, but also prints the line.</summary>
    public async Task<string> ShowLineAsync(string text)
    {
        var line = await WaitForLineAsync(text);
        _demo.Print(Participant, line);
        return line;
    }

    /// <summary>Kills the process, which is equivalent to a crash.</summary>
    public Task KillAsync() => _process.KillAsync();

    /// <summary>Shuts the process down, as Ctrl-C would.</summary>
    public Task StopAsync() => _process.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _process.Dispose();
    }

    private string? FindLine(string text) =>
        _lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal));
}
