using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>A member in a child process.</summary>
internal sealed class MemberProcess : IRunningMember
{
    /// <summary>The exit reason after a graceful shutdown that <c>ordo up</c> did not request.</summary>
    public const string ExternalStopExitReason = "shutdown was requested";

    private const string KilledReasonPrefix = "killed by ";

    private static readonly TimeSpan SignalPropagationDelay = TimeSpan.FromMilliseconds(500);

    private readonly ChildProcess _process;
    private readonly bool _isQuiet;

    /// <summary>Starts the child.</summary>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public MemberProcess(
        MemberCommandLine commandLine,
        ClusterFileMember member,
        bool isQuiet = false,
        string? executable = null
    )
    {
        _process = commandLine.StartProcess(member, isQuiet, executable);
        _isQuiet = isQuiet;
        ExitReasonTask = WaitForExitReasonAsync();
    }

    public int ProcessId => _process.ProcessId;

    public Task<string?> ExitReasonTask { get; }

    /// <summary>Kills the process without a graceful shutdown, and waits until it has exited.</summary>
    public Task KillAsync() => _process.KillAsync();

    public Task StopAsync() => _process.StopAsync();

    public ValueTask DisposeAsync()
    {
        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Returns whether an exit reason means that someone stopped or killed the member. Returns false if the member
    /// itself failed.
    /// </summary>
    public static bool WasStoppedExternally(string reason) =>
        reason == ExternalStopExitReason || reason.StartsWith(KilledReasonPrefix, StringComparison.Ordinal);

    /// <summary>
    /// Waits briefly to see whether this process is being stopped, too. Ctrl-C goes to all processes, and a member may
    /// exit before this process handles the signal. Such an exit must not be reported as a failure.
    /// </summary>
    public static async Task WaitForSignalPropagationAsync(CancellationToken stop) =>
        await Task.Delay(SignalPropagationDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<string?> WaitForExitReasonAsync() =>
        await _process.ExitTask switch
        {
            { ExitCode: 0 } => null,
            { TerminatingSignalNumber: not null } exit => $"{exit}",
            var exit when _isQuiet => $"{exit}: {exit.LastErrorLine?.TrimEnd('.') ?? "no error message"}",
            var exit => $"{exit} (for the cause, see the member's last line on standard error)",
        };
}
