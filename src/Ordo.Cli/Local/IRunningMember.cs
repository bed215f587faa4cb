namespace Ordo.Cli.Local;

/// <summary>One run of one member, from its start to its end.</summary>
internal interface IRunningMember : IAsyncDisposable
{
    int ProcessId { get; }

    /// <summary>
    /// Completes when the member exits, with a short reason, or with null after a requested shutdown.
    /// </summary>
    Task<string?> ExitReasonTask { get; }

    /// <summary>Stops the member gracefully, so that it can transfer leadership and finish pending writes.</summary>
    Task StopAsync();
}

/// <summary>A member could not be started; the message is the reason in one line.</summary>
internal sealed class LocalMemberStartException(string reason) : Exception(reason);
