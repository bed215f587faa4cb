using System.ComponentModel;
using System.Diagnostics;

namespace Ordo.CommandLine;

/// <summary>How a process ended.</summary>
/// <param name="LastError">Its last line on standard error, where that was kept.</param>
public sealed record ChildEnd(int ExitCode, string? LastError)
{
    private const int FirstSignalCode = 128; // Exit codes above it stand for the signal that ended the process.

    /// <summary>The signal that ended it, if one did.</summary>
    public int? Signal => ExitCode > FirstSignalCode ? ExitCode - FirstSignalCode : null;

    /// <summary>Whether it has told the reason itself, in a line on standard error.</summary>
    public bool HasToldWhy => ExitCode is CommandException.Failed or CommandException.Usage;

    public override string ToString() => Signal is { } signal ? $"killed by signal {signal}" : $"exit code {ExitCode}";
}

/// <summary>
/// This program once more, in a process of its own, which ends when this one does (<see cref="ParentPipe"/>).
/// </summary>
public sealed class ChildProcess : IDisposable
{
    /// <summary>How long it may take to end; one that the system has stopped never would.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(4);

    private readonly Process _process;
    private readonly Action<string>? _print;
    private readonly TaskCompletionSource<string> _firstLine = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _lastError;

    private ChildProcess(Process process, IReadOnlyList<string> words, Action<string>? print, bool isQuiet)
    {
        (_process, Words, _print) = (process, words, print);
        process.OutputDataReceived += (_, line) => Take(line.Data);
        process.BeginOutputReadLine();
        if (isQuiet)
        {
            process.ErrorDataReceived += (_, line) => _lastError = line.Data ?? _lastError;
            process.BeginErrorReadLine();
        }

        Id = process.Id;
        Ended = WaitAsync();
    }

    /// <summary>What this program was started with.</summary>
    public IReadOnlyList<string> Words { get; }

    public int Id { get; }

    /// <summary>Completes when it has ended and all was read that it printed.</summary>
    public Task<ChildEnd> Ended { get; }

    /// <summary>The first line of its output, by which many a verb says that it is there.</summary>
    /// <exception cref="ChildFailedException">It ended before.</exception>
    public Task<string> FirstLine => _firstLine.Task;

    /// <summary>What runs this program, before the words that it is given.</summary>
    public static IReadOnlyList<string> Program
    {
        get
        {
            var program = Environment.ProcessPath!;
            return Path.GetFileNameWithoutExtension(program) == "dotnet"
                ? [program, Path.Combine(AppContext.BaseDirectory, "ordo.dll")]
                : [program];
        }
    }

    /// <summary>Starts this program once more.</summary>
    /// <param name="words">
    /// The verb and what follows it; the verb must take <see cref="ParentPipe.CreateOption"/>.
    /// </param>
    /// <param name="print">Gets the lines of its output, one by one.</param>
    /// <param name="isQuiet">Whether its standard error is not shown; the last line is kept.</param>
    /// <param name="prepare">Changes its environment.</param>
    /// <exception cref="CommandException">The system starts no process.</exception>
    public static ChildProcess Start(
        IReadOnlyList<string> words,
        Action<string>? print = null,
        bool isQuiet = false,
        Action<IDictionary<string, string?>>? prepare = null
    )
    {
        var program = Program;
        var start = new ProcessStartInfo(program[0], [.. program.Skip(1), .. words, ParentPipe.Word])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = isQuiet,
        };
        prepare?.Invoke(start.Environment);
        try
        {
            return new ChildProcess(
                Process.Start(start) ?? throw new UnreachableException("A new process was asked for."),
                words,
                print,
                isQuiet
            );
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(
                $"the system starts no process for '{string.Join(' ', words)}': {failure.Message}."
            );
        }
    }

    /// <summary>The line that starts this program with some words, as it is typed in a shell.</summary>
    public static string LineOf(IEnumerable<string> words) => Line([ProgramName.Typed, .. words]);

    /// <summary>Words as they are typed in a shell.</summary>
    public static string Line(IEnumerable<string> words) =>
        string.Join(
            ' ',
            words.Select(word =>
                word.All(letter =>
                    char.IsAsciiLetterOrDigit(letter) || "-_./:=+,".Contains(letter, StringComparison.Ordinal)
                )
                    ? word
                    : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'"
            )
        );

    /// <summary>Lets it clear away, and ends it.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        if (await Task.WhenAny(Ended, Task.Delay(StopLimit)) != Ended)
        {
            await KillAsync();
        }
    }

    /// <summary>Ends it as a crash does, and waits until it is gone.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await Ended;
    }

    public void Dispose() => _process.Dispose();

    private void Take(string? line)
    {
        if (line is not null)
        {
            _firstLine.TrySetResult(line);
            _print?.Invoke(line);
        }
    }

    private async Task<ChildEnd> WaitAsync()
    {
        await _process.WaitForExitAsync();
        var end = new ChildEnd(_process.ExitCode, _lastError);
        _firstLine.TrySetException(new ChildFailedException(end, Words));
        return end;
    }
}

/// <summary>A process ended before it was there.</summary>
public sealed class ChildFailedException(ChildEnd end, IEnumerable<string> words)
    : CommandException($"a process ended before it was there ({end}): {ChildProcess.LineOf(words)}")
{
    public ChildEnd End => end;
}
