namespace Ordo.Cli.Local;

/// <summary>A running member. Each restart of the member creates a new instance.</summary>
internal interface IRunningMember : IAsyncDisposable
{
    int ProcessId { get; }

    /// <summary>
    /// Completes when the member exits. The result is a short reason for the exit, or null if the member was asked to
    /// shut down.
    /// </summary>
    Task<string?> ExitReasonTask { get; }

    /// <summary>Stops the member gracefully, so that it can transfer leadership and finish pending writes.</summary>
    Task StopAsync();
}
