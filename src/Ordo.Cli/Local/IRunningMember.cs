namespace Ordo.Cli.Local;

/// <summary>One run of one member, from its start to its end.</summary>
internal interface IRunningMember : IAsyncDisposable
{
    int ProcessId { get; }

    /// <summary>
    /// Completes when it has ended: with null when it was asked to, else with the reason in a few words.
    /// </summary>
    Task<string?> ExitReasonTask { get; }

    /// <summary>Lets it hand over leadership and write what is under way, and ends it.</summary>
    Task StopAsync();
}

/// <summary>A member could not be started; the message is the reason in one line.</summary>
internal sealed class LocalMemberStartException(string reason) : Exception(reason);
