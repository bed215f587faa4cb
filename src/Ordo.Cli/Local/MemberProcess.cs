using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>A member in a child process.</summary>
internal sealed class MemberProcess : IMemberRun
{
    /// <summary>The reason of a member that was asked to end, but not by <c>ordo up</c>.</summary>
    public const string AskedTo = "it was asked to";

    private const string Killed = "killed by ";

    private static readonly TimeSpan SignalSpread = TimeSpan.FromMilliseconds(500);

    private readonly ChildProcess _process;
    private readonly bool _isQuiet;

    private MemberProcess(ChildProcess process, bool isQuiet)
    {
        (_process, _isQuiet) = (process, isQuiet);
        Ended = WaitAsync();
    }

    public int ProcessId => _process.Id;

    public Task<string?> Ended { get; }

    /// <summary>Starts the child.</summary>
    /// <exception cref="MemberStartFailure">The program cannot be started.</exception>
    public static MemberProcess Start(MemberCommand command, MemberEntry member, bool isQuiet = false)
    {
        try
        {
            return new MemberProcess(command.Start(member, isQuiet), isQuiet);
        }
        catch (CommandException failure)
        {
            throw new MemberStartFailure(failure.Message);
        }
    }

    /// <summary>Ends it without a word, as a crash does, and waits until it is gone.</summary>
    public Task KillAsync() => _process.KillAsync();

    public Task StopAsync() => _process.StopAsync();

    public ValueTask DisposeAsync()
    {
        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Whether nothing is wrong with a member that ended for this reason, but somebody ended it.</summary>
    public static bool WasAskedFromOutside(string reason) =>
        reason == AskedTo || reason.StartsWith(Killed, StringComparison.Ordinal);

    /// <summary>
    /// Returns when a signal has reached this process too: Ctrl-C in a terminal may end a member first.
    /// </summary>
    public static async Task SignalSpreadAsync(CancellationToken stop) =>
        await Task.Delay(SignalSpread, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<string?> WaitAsync() =>
        await _process.Ended switch
        {
            { ExitCode: 0 } => null,
            { Signal: not null } end => $"{end}",
            var end when _isQuiet => $"{end}: {end.LastError?.TrimEnd('.') ?? "it said nothing"}",
            var end => $"{end}, and its last line on standard error says why",
        };
}
