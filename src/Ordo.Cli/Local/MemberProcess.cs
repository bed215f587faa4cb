using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>A member in a child process.</summary>
internal sealed class MemberProcess : IRunningMember
{
    /// <summary>The reason of a member that was asked to end, but not by <c>ordo up</c>.</summary>
    public const string ExternalStopExitReason = "it was asked to";

    private const string KilledReasonPrefix = "killed by ";

    private static readonly TimeSpan SignalPropagationDelay = TimeSpan.FromMilliseconds(500);

    private readonly ChildProcess _process;
    private readonly bool _isQuiet;

    private MemberProcess(ChildProcess process, bool isQuiet)
    {
        (_process, _isQuiet) = (process, isQuiet);
        ExitReasonTask = WaitForExitReasonAsync();
    }

    public int ProcessId => _process.ProcessId;

    public Task<string?> ExitReasonTask { get; }

    /// <summary>Starts the child.</summary>
    /// <exception cref="LocalMemberStartException">The program cannot be started.</exception>
    public static MemberProcess Start(MemberCommandLine commandLine, ClusterFileMember member, bool isQuiet = false)
    {
        try
        {
            return new MemberProcess(commandLine.StartProcess(member, isQuiet), isQuiet);
        }
        catch (CommandException failure)
        {
            throw new LocalMemberStartException(failure.Message);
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
    public static bool WasStoppedExternally(string reason) =>
        reason == ExternalStopExitReason || reason.StartsWith(KilledReasonPrefix, StringComparison.Ordinal);

    /// <summary>
    /// Returns when a signal has reached this process too: Ctrl-C in a terminal may end a member first.
    /// </summary>
    public static async Task WaitForSignalPropagationAsync(CancellationToken stop) =>
        await Task.Delay(SignalPropagationDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<string?> WaitForExitReasonAsync() =>
        await _process.ExitTask switch
        {
            { ExitCode: 0 } => null,
            { TerminatingSignalNumber: not null } exit => $"{exit}",
            var exit when _isQuiet => $"{exit}: {exit.LastErrorLine?.TrimEnd('.') ?? "it said nothing"}",
            var exit => $"{exit}, and its last line on standard error says why",
        };
}
